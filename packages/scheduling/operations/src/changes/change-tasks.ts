import { chunk, codeOf, eachLimited, ignoreCodes } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import type { Coordination } from '@reeve/client';
import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { isSupersededError, parseRetryFlags } from '@reeve/sdk-core/families/retry-errors';
import { TaskRetrier } from '@reeve/sdk-core/families/task-retrier';
import { type Incomplete, notErasedError } from '@reeve/sdk-core/history/history-client';
import type { RetryFlags } from '@reeve/sdk-core/results/task-handle';
import type { Change } from '@reeve/task-index';
import { existAll, type GuardedOptions, TaskChangesStore } from '@reeve/task-store';
import type { TaskId } from '@reeve/tasks';
import type { AuditEvent } from '@reeve/tasks/audit';
import { BulkCancellation } from './bulk-cancellation.ts';
import type { TaskIdSequence } from './queued-tasks.ts';
import { RetryOrder } from './retry-order.ts';
import type { RetryScope } from './retry-scope.ts';
import { TaskDeleter } from './task-deleter.ts';

/** The number of tasks changed between two progress reports. It fits into one audit entry. */
const STEP = 200;
const IN_FLIGHT = 16;

/** A bulk change and its settings. */
export interface ChangeOrder extends RetryFlags {
  readonly do: Change;
  /** The target queue of a move, or the release of a repin. Without a release, a repin unpins. */
  readonly to?: string | undefined;
  readonly perSecond?: number | undefined;
  readonly reason?: string | undefined;
  /** For a cancellation, as `force` is too; see `CancelOptions`. */
  readonly cascade?: boolean | undefined;
  /** The author, for the audit trail. */
  readonly by: string;
  /** Writes the tasks of a step to the audit log. It must not reject. */
  readonly audit: (step: Pick<AuditEvent, 'action' | 'taskIds' | 'outcome' | 'reason' | 'about'>) => Promise<void>;
}

export interface ChosenTasks {
  /** Fixed before the first change, so tasks that are submitted meanwhile are not affected. */
  readonly taskIds: TaskIdSequence;
  /** For a retry or a deletion, the end of the selection. A task may run again between `stillFitting` and the write. */
  readonly finishedUntil?: number | undefined;
  /** For a cancellation or a move, the end of the selection. A task that is submitted or retried later is skipped. */
  readonly queuedUntil?: number | undefined;
  /** For a retry, the scope from which it was selected. */
  readonly scope?: Pick<RetryScope, 'hasRerun'> | undefined;
  /** For a deletion, set if the archive could not be searched. */
  readonly incomplete?: Incomplete;
  /** Returns those that still match, in the same order. A rate-limited change can take hours, and tasks change meanwhile. */
  readonly stillFitting: (taskIds: readonly TaskId[], signal: AbortSignal) => Promise<readonly TaskId[]>;
}

export interface ChangeProgress {
  readonly done: number;
  /** Changed by another client meanwhile. */
  readonly skipped: number;
  /** Another task holds their unique key, or their retry is refused. */
  readonly failed: number;
  readonly tasks: number;
}

export interface ChangeSignals {
  /** Aborts the requests in flight. */
  readonly signal: AbortSignal;
  /** Stops after the requests in flight, and reports the progress. */
  readonly stop?: AbortSignal;
}

/**
 * Applies a bulk change and yields its progress. Repeating an interrupted change continues it, as changed tasks stop
 * matching. A deletion that misses the archive still frees the coordinators, and then throws `history_unavailable`.
 */
export async function* changeTasks(
  session: ReeveSession,
  { taskIds, stillFitting, ...order }: ChangeOrder & ChosenTasks,
  { signal, stop = signal }: ChangeSignals,
): AsyncGenerator<ChangeProgress> {
  const counts = { done: 0, skipped: 0, failed: 0 };
  const retryOrder = order.do === 'retry' ? await RetryOrder.read(session, taskIds, { ...order, signal }) : undefined;
  const cancellation = new BulkCancellation(session, { ...order, taskIds, signal, stop });
  const changers = { retrier: new TaskRetrier(session), retryOrder, deleter: new TaskDeleter(session), cancellation };
  const erasure = { isPending: false };
  const { perSecond = Number.POSITIVE_INFINITY } = order;
  const size = Math.min(STEP, perSecond);
  for (let start = 0; start < taskIds.length && !stop.aborted; start += size) {
    const startedAt = performance.now();
    const chosen = (retryOrder ?? taskIds).slice(start, start + size);
    const fitting = await stillFitting(chosen, signal);
    counts.skipped += chosen.length - fitting.length;
    await runStep({ session, ...changers, taskIds: fitting, order, signal, stop, counts, erasure });
    yield { ...counts, tasks: taskIds.length };
    const restMs = (size * 1_000) / perSecond - (performance.now() - startedAt);
    if (restMs > 0 && start + size < taskIds.length) await sleep(restMs, { signal: stop }).catch(() => {});
  }
  if (taskIds.length === 0) yield { ...counts, tasks: 0 };
  for await (const { done, skipped } of cancellation.cancelPostponed()) {
    counts.done += done.length;
    counts.skipped += skipped;
    await auditTasks(order, done);
    yield { ...counts, tasks: taskIds.length };
  }
  if (order.do === 'cancel' && counts.done > 0) await cancellation.finish();
  if (order.do === 'delete' && (order.incomplete || erasure.isPending)) throw notErasedError(order.incomplete);
}

interface Step extends Required<ChangeSignals> {
  readonly session: ReeveSession;
  readonly retrier: TaskRetrier;
  readonly retryOrder: RetryOrder | undefined;
  readonly deleter: TaskDeleter;
  readonly cancellation: BulkCancellation;
  readonly taskIds: readonly TaskId[];
  readonly order: ChangeOrder & Pick<ChosenTasks, 'finishedUntil' | 'queuedUntil' | 'scope'>;
  readonly counts: { done: number; skipped: number; failed: number };
  /** Receives the tasks that the step has changed. */
  readonly changed: TaskId[];
  readonly erasure: { isPending: boolean };
}

/** Applies one step, and records its tasks. After an error, any of the others may have changed too. */
async function runStep(step: Omit<Step, 'changed'>): Promise<void> {
  const changed: TaskId[] = [];
  try {
    await CHANGES[step.order.do]({ ...step, changed });
  } catch (error) {
    const others = step.taskIds.filter((taskId) => !changed.includes(taskId));
    await auditTasks(step.order, others, { outcome: 'unknown', reason: codeOf(error) ?? 'error' });
    throw error;
  } finally {
    step.counts.done += changed.length;
    await auditTasks(step.order, changed);
  }
}

async function auditTasks(
  { do: verb, to, audit }: ChangeOrder,
  all: readonly TaskId[],
  ending: Pick<AuditEvent, 'outcome' | 'reason'> = {},
): Promise<void> {
  for (const taskIds of chunk(all, STEP)) await audit({ action: `task.${verb}`, taskIds, about: { to }, ...ending });
}

/** Retries the tasks of a `serial` key one by one, because the first to be waiting may start at once. */
async function retryAll(step: Step): Promise<void> {
  const lastByKey = new Map<string, Promise<void>>();
  await eachLimited(step.taskIds, IN_FLIGHT, (taskId) => {
    const keys = step.retryOrder?.listSerialKeys(taskId) ?? [];
    const retried = Promise.all(keys.map((key) => lastByKey.get(key))).then(async () => {
      if (step.stop.aborted) return;
      const outcome = await retryOne(step, taskId);
      if (outcome === 'done') step.changed.push(taskId);
      else step.counts[outcome] += 1;
    });
    for (const key of keys) lastByKey.set(key, retried);
    return retried;
  });
}

async function retryOne({ retrier, retryOrder, order, signal }: Step, taskId: TaskId): Promise<keyof Step['counts']> {
  const { by, finishedUntil, scope } = order;
  if (retryOrder?.isSuperseded(taskId) || (await scope?.hasRerun(taskId, signal))) return 'skipped';
  const flags = parseRetryFlags(order);
  try {
    await retrier.retry(taskId, { signal, retried: { at: Date.now(), by }, flags, finishedUntil });
    return 'done';
  } catch (error) {
    if (isSupersededError(error)) return 'skipped';
    // Another retry has discarded the step since the selection.
    if ((flags.from ?? flags.fromRelease) !== undefined && codeOf(error) === 'invalid_argument') return 'skipped';
    const outcome = toRetryOutcome(codeOf(error));
    if (outcome === undefined) throw error;
    return outcome;
  }
}

/** Returns how a bulk retry counts a task that was refused with this code, or undefined if the error ends the retry. */
export function toRetryOutcome(code: string | undefined): 'skipped' | 'failed' | undefined {
  // Another client retried the task first, or retention deleted it.
  if (code === 'task_not_finished' || code === 'task_unknown') return 'skipped';
  return code === 'key_taken' || code === 'task_not_resumable' || code === 'retry_refused' ? 'failed' : undefined;
}

async function cancelAll({ cancellation, taskIds, counts, changed }: Step): Promise<void> {
  const { done, skipped } = await cancellation.cancel(taskIds);
  changed.push(...done);
  counts.skipped += skipped;
}

/** Moves tasks to another queue or release. */
async function moveAll({ session, taskIds, order, signal, counts, changed }: Step): Promise<void> {
  const { to, queuedUntil } = order;
  const move = (client: Coordination, request: GuardedOptions) => {
    const store = new TaskChangesStore(client, session.layout);
    const options = { ...request, queuedUntil };
    return order.do === 'repin' ? store.repin(taskIds, to, options) : store.move(taskIds, to ?? '', options);
  };
  const moved = await session.connection.runGuarded(move, { signal });
  changed.push(...moved);
  counts.skipped += taskIds.length - moved.length;
}

/** Also erases the tasks from history, including those that exist only there. */
async function deleteAll(step: Step): Promise<void> {
  const { session, deleter, taskIds, order, signal, counts, changed, erasure } = step;
  const options = { signal, finishedUntil: order.finishedUntil };
  const removed = await deleter.delete(taskIds, options);
  const others = taskIds.filter((taskId) => !removed.includes(taskId));
  const gone = [...removed, ...(await findArchived({ ...step, taskIds: others }))];
  const erased =
    gone.length === 0 ? 'no_history' : await session.history.erase(gone, { ...options, isBehind: erasure.isPending });
  erasure.isPending ||= erased === 'pending';
  const done = erased === 'no_history' ? removed : gone;
  changed.push(...done);
  counts.skipped += taskIds.length - done.length;
}

/** Returns the tasks that have left the tree, except those that history shows to have finished again since the selection. */
async function findArchived({ session, taskIds, order, signal }: Step): Promise<readonly TaskId[]> {
  const { connection, layout, history } = session;
  const { finishedUntil = Number.POSITIVE_INFINITY } = order;
  const paths = taskIds.map((taskId) => layout.task(taskId));
  const exists = await connection.run((client, request) => existAll(client, paths, request), { signal });
  const archived = taskIds.filter((_, at) => exists[at] !== true);
  const runs = await history.getOutlines(archived, { signal }).catch(ignoreCodes('history_unavailable'));
  return archived.filter((taskId) => (runs?.get(taskId)?.status.finishedAt ?? 0) <= finishedUntil);
}

const CHANGES = { retry: retryAll, cancel: cancelAll, move: moveAll, repin: moveAll, delete: deleteAll };
