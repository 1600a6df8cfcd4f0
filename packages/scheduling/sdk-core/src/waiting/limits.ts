import type { Coordination, RequestOptions } from '@reeve/client';
import type { QueueLimits } from '@reeve/scheduler';
import {
  anySettings,
  BACKLOGS,
  type Backlogs,
  configPath,
  FAILURE_RATES,
  type FailureRates,
  familySettings,
  HANDLER_PAUSES,
  type KeyLimits,
  type Layout,
  lateSettings,
  parseBacklogs,
  parseFailureRates,
  parseHandlerPauses,
  parseWeights,
  pauseSettings,
  type QueuePause,
  queueSettings,
  type SettingsReader,
  type TaskSpec,
  type WaitingTask,
  WEIGHTS,
  type Weights,
  weightSettings,
} from '@reeve/tasks';

export async function readQueueLimits(
  client: Coordination,
  layout: Layout,
  request: RequestOptions,
): Promise<QueueLimits> {
  const settings = await read(client, { layout, tree: 'queues', reader: queueSettings, request });
  const queues = Object.entries(settings);
  return new Map(queues.flatMap(([queue, { limit }]) => (limit === undefined ? [] : [[queue, limit] as const])));
}

export async function readQueuePauses(
  client: Coordination,
  layout: Layout,
  request: RequestOptions,
): Promise<ReadonlyMap<string, QueuePause>> {
  return new Map(Object.entries(await read(client, { layout, tree: 'pauses', reader: pauseSettings, request })));
}

/** Reads the latency alert thresholds of queues, in milliseconds. */
export async function readQueueLateness(
  client: Coordination,
  layout: Layout,
  request: RequestOptions,
): Promise<ReadonlyMap<string, number>> {
  return new Map(Object.entries(await read(client, { layout, tree: 'late', reader: lateSettings, request })));
}

export async function readMaxBacklogs(
  client: Coordination,
  layout: Layout,
  request: RequestOptions,
): Promise<Backlogs> {
  return parseBacklogs(await read(client, { layout, tree: BACKLOGS, reader: anySettings, request }));
}

export async function readFailureRates(
  client: Coordination,
  layout: Layout,
  request: RequestOptions,
): Promise<FailureRates> {
  return parseFailureRates(await read(client, { layout, tree: FAILURE_RATES, reader: anySettings, request }));
}

export async function readHandlerPauses(
  client: Coordination,
  layout: Layout,
  request: RequestOptions,
): Promise<ReadonlyMap<string, QueuePause>> {
  return parseHandlerPauses(await read(client, { layout, tree: HANDLER_PAUSES, reader: pauseSettings, request }));
}

/** The operator settings that can block tasks. */
export interface PausesAndLimits {
  /** The concurrency limits of queues. */
  readonly limits: QueueLimits;
  readonly pauses: ReadonlyMap<string, QueuePause>;
  readonly handlerPauses: ReadonlyMap<string, QueuePause>;
}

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

/** Selects the settings that apply to a task. */
export function findPausesAndLimits(
  { limits, pauses, handlerPauses }: PausesAndLimits,
  { queue, work }: Pick<TaskSpec, 'queue' | 'work'>,
): Required<Pick<WaitingTask, 'limit' | 'paused' | 'pausedHandler'>> {
  const pausedHandler = work.kind === 'handler' ? handlerPauses.get(work.handler) : undefined;
  return { limit: limits.get(queue), paused: pauses.get(queue), pausedHandler };
}

/** Reads the per-key concurrency limits. */
export async function readKeyLimits(client: Coordination, layout: Layout, request: RequestOptions): Promise<KeyLimits> {
  return new Map(Object.entries(await read(client, { layout, tree: 'limits', reader: familySettings, request })));
}

/** Reads the weights of fairness keys. */
export async function readWeights(client: Coordination, layout: Layout, request: RequestOptions): Promise<Weights> {
  return parseWeights(await read(client, { layout, tree: WEIGHTS, reader: weightSettings, request }));
}

interface SettingsQuery<T> {
  readonly layout: Layout;
  /** The config key prefix. */
  readonly tree: string;
  readonly reader: SettingsReader<T>;
  readonly request: RequestOptions;
}

async function read<T extends object>(
  client: Coordination,
  { layout, tree, reader, request }: SettingsQuery<T>,
): Promise<T | Record<string, never>> {
  // Loaded lazily, because only explanations of waiting tasks need it.
  const { ConfigReader, documentAt } = await import('@reeve/configuration');
  const config = new ConfigReader(client, { path: configPath(layout.root) });
  // A failure to read the settings must not fail the explanation.
  const found = await config.read(tree, request).catch(() => []);
  const document = documentAt(
    found.map(({ key, value }) => [key, value] as const),
    tree,
  );
  return reader.safeParse(document ?? {}).data ?? {};
}
