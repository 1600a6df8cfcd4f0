import type { Coordination, RequestOptions } from '@reeve/client';
import type { QueueLimits } from '@reeve/scheduler';
import {
  anySettings,
  BACKLOGS,
  FAILURE_RATES,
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
  weightSettings,
} from '@reeve/tasks';
import type { SessionWork } from '../connection/session-access.ts';
import { readTree } from '../settings/rate-settings.ts';

/** Returns the function that reads one subtree of the settings. A failed read must not fail an explanation. */
function toReader<Stored extends object, T>(
  tree: string,
  schema: SettingsReader<Stored>,
  parse: (settings: Stored) => T,
): SessionWork<T> {
  return async (client, layout, request) => {
    const document = await readTree(client, layout, { tree, ...request }).catch(() => undefined);
    return parse(schema.safeParse(document ?? {}).data ?? ({} as Stored));
  };
}

function toMap<T>(settings: Readonly<Record<string, T>>): ReadonlyMap<string, T> {
  return new Map(Object.entries(settings));
}

export const readQueueLimits = toReader('queues', queueSettings, (queues): QueueLimits => {
  const limits = Object.entries(queues).map(([queue, { limit }]) => [queue, limit] as const);
  return new Map(limits.filter((entry): entry is readonly [string, number] => entry[1] !== undefined));
});
export const readQueuePauses = toReader('pauses', pauseSettings, toMap);
/** Reads the latency alert thresholds of queues, in milliseconds. */
export const readQueueLateness = toReader('late', lateSettings, toMap);
export const readMaxBacklogs = toReader(BACKLOGS, anySettings, parseBacklogs);
export const readFailureRates = toReader(FAILURE_RATES, anySettings, parseFailureRates);
export const readHandlerPauses = toReader(HANDLER_PAUSES, pauseSettings, parseHandlerPauses);
/** Reads the per-key concurrency limits. */
export const readKeyLimits: SessionWork<KeyLimits> = toReader('limits', familySettings, toMap);
/** Reads the weights of fairness keys. */
export const readWeights = toReader(WEIGHTS, weightSettings, parseWeights);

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
