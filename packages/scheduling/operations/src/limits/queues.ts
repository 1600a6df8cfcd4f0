import { DURATION_MS_MAX, findDurationAdvice, toDurationMs } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import { type ReeveSession, runIn } from '@reeve/sdk-core/connection/session-access';
import { takeOptions } from '@reeve/sdk-core/options/known-options';
import type { Duration } from '@reeve/sdk-core/options/submit-options';
import { requireFields, type TaskPhase } from '@reeve/sdk-core/results/task-filter';
import { pauseTasks, resumeTasks, updateQueue } from '@reeve/sdk-core/settings/queue-changes';
import { listRateLimits, readRateLimits } from '@reeve/sdk-core/settings/rate-settings';
import { invalidArgument, quoteValue, requireQueueName, requireText } from '@reeve/sdk-core/submit/argument-checks';
import { readMaxBacklogs, readQueueLateness, readQueueLimits, readQueuePauses } from '@reeve/sdk-core/waiting/limits';
import { MembershipReader } from '@reeve/sdk-core/waiting/membership-reader';
import { type Layout, UNKNOWN_QUEUE } from '@reeve/tasks';
import { byBacklog, type TaskCounts } from '../query/overview.ts';
import { countQueues, sumTallies } from '../query/task-counts.ts';
import { changeSetting, type SettingOptions } from './change-setting.ts';

/**
 * The task counts and settings of a queue. `waiting` is the sum of `ready`, `delayed`, `retrying` and `sleeping`.
 * Finished tasks count for as long as the coordinators retain them.
 */
export interface QueueReport extends TaskCounts, Readonly<Record<TaskPhase, number>> {
  readonly queue: string;
  /** `estimated`: no primary provided counts, and there were too many tasks to read them all. */
  readonly counts: 'exact' | 'estimated';
  readonly paused: boolean;
  /** Present while it is paused. */
  readonly pause?: { readonly since: number; readonly by?: string | undefined; readonly reason?: string | undefined };
  readonly limit?: number;
  readonly maxBacklog?: number;
  readonly lateMs?: number;
  /** Its rate limit, such as `10/s`. Change it with `reeve.rates`. */
  readonly rate?: string;
  readonly burst?: number;
}

/** The settings to change. `null` removes one. */
export interface QueueSettings {
  /** Maximum number of concurrent tasks, across all workers. */
  readonly limit?: number | null | undefined;
  /** The number of waiting tasks at which the queue refuses new ones. */
  readonly maxBacklog?: number | null | undefined;
  /** How long the oldest ready task may wait before a problem is reported. Default: 5 minutes. */
  readonly late?: Duration | null | undefined;
}

const LIMIT_MAX = 1_000_000;

/** Counts, pauses and limits queues. All methods are idempotent, and cost the same at any backlog. */
export class Queues {
  readonly #session: ReeveSession;

  constructor(session: ReeveSession) {
    this.#session = session;
  }

  /**
   * Returns the counts and settings of a queue. A queue that was never used has no tasks.
   *
   * @example
   * const { waiting, running, failed, paused } = await reeve.queues.get('mail');
   */
  async get(queue: string, given?: CallOptions): Promise<QueueReport> {
    const options = takeOptions(given, 'queues.get()');
    requireQueueName(queue, 'queue');
    return (await runIn(this.#session, readQueues, options)).describe(queue);
  }

  /** Lists the queues that have tasks or settings, largest backlog first. */
  async list(given?: CallOptions): Promise<readonly QueueReport[]> {
    const options = takeOptions(given, 'queues.list()');
    const { names, describe } = await runIn(this.#session, readQueues, options);
    return names.map(describe).sort(byBacklog);
  }

  /** Stops assigning the tasks of a queue. Running tasks continue, and new tasks are accepted. */
  async pause(queue: string, given?: SettingOptions & { readonly reason?: string | undefined }): Promise<void> {
    const { reason, ...options } = takeOptions(given, 'queues.pause()', ['by', 'reason']);
    requireQueueName(queue, 'queue');
    requireText(reason, 'reason');
    await changeSetting(
      this.#session,
      { action: 'queue.pause', call: 'queues.pause()', object: `queue:${queue}`, options },
      (client, layout, change) => pauseTasks(client, layout, { ...change, of: { queue }, reason }),
    );
  }

  /** Resumes a queue, if it is paused. */
  async resume(queue: string, given?: SettingOptions): Promise<void> {
    const options = takeOptions(given, 'queues.resume()', ['by']);
    requireQueueName(queue, 'queue');
    await changeSetting(
      this.#session,
      { action: 'queue.resume', call: 'queues.resume()', object: `queue:${queue}`, options },
      (client, layout, change) => resumeTasks(client, layout, { ...change, of: { queue } }),
    );
  }

  /** Changes the given settings, and keeps the others. Running tasks continue. */
  async set(queue: string, settings: QueueSettings, given?: SettingOptions): Promise<void> {
    const options = takeOptions(given, 'queues.set()', ['by']);
    requireQueueName(queue, 'queue');
    const update = { queue, ...parseSettings(settings) };
    await changeSetting(
      this.#session,
      { action: 'queue.update', call: 'queues.set()', object: `queue:${queue}`, about: { ...settings }, options },
      (client, layout, change) => updateQueue(client, layout, { ...change, ...update }),
    );
  }
}

function parseSettings(settings: QueueSettings) {
  requireFields(settings, 'setting', ['limit', 'maxBacklog', 'late']);
  if (Object.values(settings).every((value) => value === undefined))
    throw invalidArgument('queues.set() requires a setting.', { advice: 'Example: { limit: 10 }.' });
  const parse = (name: keyof QueueSettings, min: number, max: number): number | 'none' | undefined => {
    const given = settings[name];
    if (given === undefined) return undefined;
    if (given === null) return 'none';
    const value = name === 'late' ? toDurationMs(given) : given;
    if (typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max) return value;
    const expected = name === 'late' ? "a duration such as '30s'" : `an integer from ${min} to ${max}`;
    throw invalidArgument(`Invalid \`${name}\` ${quoteValue(given)}: expected ${expected}, or null to remove it.`, {
      advice: findDurationAdvice(given),
    });
  };
  return {
    limit: parse('limit', 0, LIMIT_MAX),
    maxBacklog: parse('maxBacklog', 1, Number.MAX_SAFE_INTEGER),
    lateMs: parse('late', 1, DURATION_MS_MAX),
  };
}

async function readQueues(client: Coordination, layout: Layout, request: RequestOptions) {
  const primary = await new MembershipReader(client, layout, request).primary();
  const [{ queues, counts }, pauses, limits, backlogs, lateness, allRates] = await Promise.all([
    countQueues(client, { layout, request }, primary),
    readQueuePauses(client, layout, request),
    readQueueLimits(client, layout, request),
    readMaxBacklogs(client, layout, request),
    readQueueLateness(client, layout, request),
    readRateLimits(client, layout, request).then(listRateLimits),
  ]);
  const rates = new Map(
    allRates.filter(({ kind }) => kind === 'queue').map(({ name, rate, burst }) => [name, { rate, burst }]),
  );
  const names = new Set([queues, pauses, limits, backlogs, lateness, rates].flatMap((byQueue) => [...byQueue.keys()]));
  names.delete(UNKNOWN_QUEUE);
  const describe = (queue: string): QueueReport => {
    const [limit, maxBacklog, lateMs] = [limits, backlogs, lateness].map((byQueue) => byQueue.get(queue));
    const pause = pauses.get(queue);
    return {
      queue,
      ...sumTallies([queues.get(queue) ?? {}]),
      counts,
      paused: pause !== undefined,
      ...(pause && { pause }),
      ...(limit !== undefined && { limit }),
      ...(maxBacklog !== undefined && { maxBacklog }),
      ...(lateMs !== undefined && { lateMs }),
      ...rates.get(queue),
    };
  };
  return { names: [...names], describe };
}
