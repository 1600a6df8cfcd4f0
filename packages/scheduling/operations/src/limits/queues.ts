import { DURATION_MS_MAX, findDurationAdvice, toDurationMs } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { type AuditedCall, audited } from '@reeve/sdk-core/audit/audited';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { takeOptions } from '@reeve/sdk-core/options/known-options';
import type { Duration } from '@reeve/sdk-core/options/submit-options';
import { requireFields, type TaskPhase } from '@reeve/sdk-core/results/task-filter';
import { pauseTasks, resumeTasks, updateQueue } from '@reeve/sdk-core/settings/queue-changes';
import { listRateLimits, readRateLimits } from '@reeve/sdk-core/settings/rate-settings';
import { invalidArgument, quoteValue, requireQueueName, requireText } from '@reeve/sdk-core/submit/argument-checks';
import { readMaxBacklogs, readQueueLateness, readQueueLimits, readQueuePauses } from '@reeve/sdk-core/waiting/limits';
import { MembershipReader } from '@reeve/sdk-core/waiting/membership-reader';
import type { ScanOptions } from '@reeve/sdk-core/waiting/task-scan';
import { UNKNOWN_QUEUE } from '@reeve/tasks';
import { byBacklog, type TaskCounts } from '../query/overview.ts';
import { countQueues, sumTallies } from '../query/task-counts.ts';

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

/** Options for changing a queue. */
export interface QueueOptions extends CallOptions {
  /** The author, for the configuration history. Default: `sdk`. */
  readonly by?: string | undefined;
}

const LIMIT_MAX = 1_000_000;
const OPTIONS = ['by', 'signal', 'timeoutMs'];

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
    return (await this.#run(readQueues, options)).describe(queue);
  }

  /** Lists the queues that have tasks or settings, largest backlog first. */
  async list(given?: CallOptions): Promise<readonly QueueReport[]> {
    const options = takeOptions(given, 'queues.list()');
    const { names, describe } = await this.#run(readQueues, options);
    return names.map(describe).sort(byBacklog);
  }

  /** Stops assigning the tasks of a queue. Running tasks continue, and new tasks are accepted. */
  async pause(queue: string, options: QueueOptions & { readonly reason?: string | undefined } = {}): Promise<void> {
    const change = { of: { queue }, by: checkChange(queue, options, [...OPTIONS, 'reason']), reason: options.reason };
    requireText(change.reason, 'reason');
    await this.#audited(
      { action: 'queue.pause', call: 'queues.pause()', object: `queue:${queue}`, by: options.by },
      () => this.#run((client, { layout, request }) => pauseTasks(client, layout, { ...change, ...request }), options),
    );
  }

  /** Resumes a queue, if it is paused. */
  async resume(queue: string, options: QueueOptions = {}): Promise<void> {
    const change = { of: { queue }, by: checkChange(queue, options, OPTIONS) };
    await this.#audited(
      { action: 'queue.resume', call: 'queues.resume()', object: `queue:${queue}`, by: options.by },
      () => this.#run((client, { layout, request }) => resumeTasks(client, layout, { ...change, ...request }), options),
    );
  }

  /** Changes the given settings, and keeps the others. Running tasks continue. */
  async set(queue: string, settings: QueueSettings, options: QueueOptions = {}): Promise<void> {
    const change = { queue, by: checkChange(queue, options, OPTIONS), ...parseSettings(settings) };
    await this.#audited(
      {
        action: 'queue.update',
        call: 'queues.set()',
        object: `queue:${queue}`,
        by: options.by,
        about: { ...settings },
      },
      () => this.#run((client, { layout, request }) => updateQueue(client, layout, { ...change, ...request }), options),
    );
  }

  #run<T>(work: (client: Coordination, scan: ScanOptions) => Promise<T>, options: CallOptions | undefined): Promise<T> {
    const { connection, layout } = this.#session;
    return connection.run((client, request) => work(client, { layout, request }), options);
  }

  #audited<T>(call: AuditedCall<NoInfer<T>>, change: () => Promise<T>): Promise<T> {
    return audited({ connection: this.#session.connection, root: this.#session.layout.root }, call, change);
  }
}

/** Returns the author. */
function checkChange(queue: string, options: QueueOptions, known: readonly string[]): string {
  requireQueueName(queue, 'queue');
  requireFields(options, 'option', known);
  requireText(options.by, 'by');
  return options.by ?? 'sdk';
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

async function readQueues(client: Coordination, scan: ScanOptions) {
  const { layout, request } = scan;
  const primary = await new MembershipReader(client, layout, request).primary();
  const [{ queues, counts }, pauses, limits, backlogs, lateness, allRates] = await Promise.all([
    countQueues(client, scan, primary),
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
