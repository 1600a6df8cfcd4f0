import type { Coordination, RequestOptions } from '@reeve/client';
import type { QueueLimits } from '@reeve/scheduler';
import {
  configPath,
  familySettings,
  HANDLER_PAUSES,
  type KeyLimits,
  type Layout,
  lateSettings,
  parseHandlerPauses,
  pauseSettings,
  type QueuePause,
  queueSettings,
  type SettingsReader,
  type TaskSpec,
  type WaitingTask,
} from '@reeve/tasks';

/** How many tasks of each queue may be assigned at the same time, where that is limited and can be read. */
export async function readQueueLimits(
  client: Coordination,
  layout: Layout,
  request: RequestOptions,
): Promise<QueueLimits> {
  const settings = await read(client, { layout, tree: 'queues', reader: queueSettings, request });
  const queues = Object.entries(settings);
  return new Map(queues.flatMap(([queue, { limit }]) => (limit === undefined ? [] : [[queue, limit] as const])));
}

/** The queues that are paused, with who paused them and why. */
export async function readQueuePauses(
  client: Coordination,
  layout: Layout,
  request: RequestOptions,
): Promise<ReadonlyMap<string, QueuePause>> {
  return new Map(Object.entries(await read(client, { layout, tree: 'pauses', reader: pauseSettings, request })));
}

/** How long the oldest task of a queue may wait before people are told, milliseconds, where that was said. */
export async function readQueueLateness(
  client: Coordination,
  layout: Layout,
  request: RequestOptions,
): Promise<ReadonlyMap<string, number>> {
  return new Map(Object.entries(await read(client, { layout, tree: 'late', reader: lateSettings, request })));
}

/** The handlers that are paused, with who paused them and why. */
export async function readHandlerPauses(
  client: Coordination,
  layout: Layout,
  request: RequestOptions,
): Promise<ReadonlyMap<string, QueuePause>> {
  return parseHandlerPauses(await read(client, { layout, tree: HANDLER_PAUSES, reader: pauseSettings, request }));
}

/** What people have decided about queues and handlers, so that tasks wait. */
export interface PausesAndLimits {
  /** How many tasks of a queue may run at the same time, where that is limited. */
  readonly limits: QueueLimits;
  readonly pauses: ReadonlyMap<string, QueuePause>;
  readonly handlerPauses: ReadonlyMap<string, QueuePause>;
}

/** Reads all that holds tasks back by somebody's wish. */
export async function readPausesAndLimits(
  client: Coordination,
  layout: Layout,
  request: RequestOptions,
): Promise<PausesAndLimits> {
  const [limits, pauses, handlerPauses] = await Promise.all([
    readQueueLimits(client, layout, request),
    readQueuePauses(client, layout, request),
    readHandlerPauses(client, layout, request),
  ]);
  return { limits, pauses, handlerPauses };
}

/** What of that is about a task. */
export function findPausesAndLimits(
  { limits, pauses, handlerPauses }: PausesAndLimits,
  { queue, work }: Pick<TaskSpec, 'queue' | 'work'>,
): Pick<WaitingTask, 'limit' | 'paused' | 'pausedHandler'> {
  const pausedHandler = work.kind === 'handler' ? handlerPauses.get(work.handler) : undefined;
  return { limit: limits.get(queue), paused: pauses.get(queue), pausedHandler };
}

/** How many tasks with the same key may be assigned at the same time, where that is limited and can be read. */
export async function readKeyLimits(client: Coordination, layout: Layout, request: RequestOptions): Promise<KeyLimits> {
  return new Map(Object.entries(await read(client, { layout, tree: 'limits', reader: familySettings, request })));
}

interface Wanted<T> {
  readonly layout: Layout;
  /** The tree of keys in the platform's configuration. */
  readonly tree: string;
  readonly reader: SettingsReader<T>;
  readonly request: RequestOptions;
}

async function read<T extends object>(
  client: Coordination,
  { layout, tree, reader, request }: Wanted<T>,
): Promise<T | Record<string, never>> {
  // Only tasks that wait need an explanation: without them the library is not loaded.
  const { ConfigReader, documentAt } = await import('@reeve/configuration');
  const config = new ConfigReader(client, { path: configPath(layout.root) });
  // It is for an explanation, which must not fail for want of it.
  const found = await config.read(tree, request).catch(() => []);
  const document = documentAt(
    found.map(({ key, value }) => [key, value] as const),
    tree,
  );
  return reader.safeParse(document ?? {}).data ?? {};
}
