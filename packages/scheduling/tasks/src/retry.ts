import { backoffMs, type Random, unreachable } from '@reeve/base';
import { describeCanceller, historyWith } from './attempt-history.ts';
import type {
  Assignment,
  Cancellation,
  Outcome,
  PastAttempt,
  RetryPolicy,
  RetryRecord,
  TaskError,
  TaskId,
  TaskStatus,
} from './task.ts';

/** How many workers a repeatable task may lose before it is suspected of killing them, and ends `lost`. */
export const WORKERS_LOST_MAX = 5;

// Half of each wait is left to chance, so that tasks that failed together do not come back together.
const RETRY_JITTER = 0.5;

/** How an attempt ended, ready to be written: a final status, or what the next attempt needs to know. */
export type Completion = (
  | { readonly kind: 'final'; readonly taskId: TaskId; readonly status: TaskStatus }
  | { readonly kind: 'retry'; readonly taskId: TaskId; readonly record: RetryRecord }
) & {
  /** The batch in which the worker was given the task. */
  readonly batch?: string | undefined;
};

/** One attempt, as its worker knows it. */
export interface Attempt {
  readonly taskId: TaskId;
  readonly workerId: string;
  readonly assignment: Assignment;
  /** When it was started, milliseconds since the epoch; none when it never was. */
  readonly startedAt?: number | undefined;
  readonly host?: string | undefined;
  readonly release?: string | undefined;
  /** The batch in which the worker was given the task. */
  readonly batch?: string | undefined;
  /** The end of what it has written. */
  readonly log?: string | undefined;
  /** What is remembered of the attempts before. */
  readonly history?: readonly PastAttempt[] | undefined;
  /** Whose child the task is. */
  readonly parent?: TaskId | undefined;
}

/**
 * Whether to run a failed task again. `policy`: as its retry policy allows. `never`: another attempt cannot help.
 * `reassign`: the worker is shutting down, so the task moves to another worker without using up a retry.
 */
export type RetryDecision = 'policy' | 'never' | 'reassign';

/** The result of one attempt, from the handler's return to the stored record. A cancellation is the error `cancelled`. */
export type AttemptResult = (
  | { readonly kind: 'succeeded'; readonly result: unknown }
  | {
      readonly kind: 'failed';
      readonly error: TaskError;
      readonly retry: RetryDecision;
      /** Overrides the backoff of the retry policy. */
      readonly tryAfterMs?: number | undefined;
    }
) & {
  /** Set by the executor, in epoch milliseconds. Missing if the attempt never started. */
  readonly startedAt?: number;
};

/** When something ended, and the chance that spreads the next try. */
export interface CompletionContext {
  /** Milliseconds since the epoch. */
  readonly now: number;
  readonly random: Random;
  readonly policy: RetryPolicy;
}

/** What an attempt's worker writes when the attempt has ended. */
export function completeAttempt(attempt: Attempt, result: AttemptResult, moment: CompletionContext): Completion {
  switch (result.kind) {
    case 'succeeded':
      return finalEnding(attempt, 'succeeded', { result: result.result, now: moment.now });
    case 'failed':
      if (result.error.code === 'cancelled') return cancelledEnding(attempt, result.error, moment.now);
      if (result.retry === 'reassign' && attempt.assignment.repeat === 'repeatable') {
        return endOfStoppedWorker(attempt, moment.now);
      }
      return mayRunAgain(attempt, result, moment.policy)
        ? retryEnding(attempt, result, moment)
        : finalEnding(attempt, 'failed', { error: result.error, now: moment.now });
    default:
      return unreachable(result);
  }
}

/** However often that happens, the task runs again: a long one may outlive many workers. */
function endOfStoppedWorker(ended: Attempt, now: number): Completion {
  const { taskId, workerId, assignment } = ended;
  const { attempt, workersLost, workersStopped = 0 } = assignment;
  const lastError = { code: 'worker_lost', message: `worker ${workerId} was stopped` };
  const counts = { attempts: attempt, workersLost: workersLost + 1, workersStopped: workersStopped + 1 };
  const history = historyWith(ended, lastError, now);
  const record = { ...counts, notBefore: 0, lastError, ...logOf(ended), history };
  return { kind: 'retry', taskId, record, batch: ended.batch };
}

/** What the primary writes for an assignment whose worker is gone. */
export function completeLostAttempt(attempt: Attempt, now: number): Completion {
  const { taskId, workerId, assignment } = attempt;
  const { workersStopped = 0 } = assignment;
  const stopped = workersStopped === 0 ? {} : { workersStopped };
  const workersLost = assignment.workersLost + 1;
  const code = 'worker_lost';
  if (assignment.repeat === 'once') {
    const message = `worker ${workerId} was lost with this task, which may run only once: find out what it did, then retry or drop it`;
    return finalEnding(attempt, 'lost', { error: { code, message }, now });
  }
  if (workersLost - workersStopped > WORKERS_LOST_MAX) {
    const message = `${workersLost - workersStopped} workers were lost with this task, the last was ${workerId}: it may be what ends them`;
    return finalEnding(attempt, 'lost', { error: { code, message }, now });
  }
  const lastError = { code, message: `worker ${workerId} was lost` };
  return {
    kind: 'retry',
    taskId,
    record: {
      attempts: assignment.attempt,
      workersLost,
      ...stopped,
      notBefore: 0,
      lastError,
      history: historyWith(attempt, lastError, now),
    },
  };
}

type Failed = Extract<AttemptResult, { kind: 'failed' }>;

function mayRunAgain({ assignment }: Attempt, { retry }: Failed, policy: RetryPolicy): boolean {
  return retry === 'policy' && assignment.repeat === 'repeatable' && ownFailures(assignment) < policy.attemptsMax;
}

/** Failed attempts, this one included; those that ended with their worker do not use up the policy. */
function ownFailures({ attempt, workersLost }: Assignment): number {
  return Math.max(1, attempt - workersLost);
}

function retryEnding(
  ended: Attempt,
  { error, tryAfterMs }: Failed,
  { now, random, policy }: CompletionContext,
): Completion {
  const { taskId, assignment } = ended;
  const backoff = { baseMs: policy.backoffMs, factor: 2, ceilingMs: policy.backoffMaxMs, jitter: RETRY_JITTER };
  const notBefore = now + (tryAfterMs ?? backoffMs(backoff, ownFailures(assignment), random));
  const { attempt, workersLost, workersStopped } = assignment;
  const counts = { attempts: attempt, workersLost, ...(workersStopped !== undefined && { workersStopped }) };
  const history = historyWith(ended, error, now);
  const record = { ...counts, notBefore, lastError: error, ...logOf(ended), history };
  return { kind: 'retry', taskId, record, batch: ended.batch };
}

function cancelledEnding(attempt: Attempt, error: TaskError, now: number): Completion {
  const { cancellation } = attempt.assignment;
  if (cancellation === undefined) return finalEnding(attempt, 'cancelled', { error, now });
  const told = { ...error, message: `${error.message}${describeCanceller(cancellation)}` };
  return finalEnding(attempt, 'cancelled', { error: told, cancellation, now });
}

function logOf({ log }: Attempt): { readonly log?: string } {
  return log === undefined ? {} : { log };
}

type Final = {
  readonly now: number;
  readonly result?: unknown;
  readonly error?: TaskError | undefined;
  readonly cancellation?: Cancellation;
};

type Unfinished = { -readonly [K in keyof TaskStatus]: TaskStatus[K] };

// Field by field: an object that is put together from parts takes several times as long, and this is done for each task.
function finalEnding(attempt: Attempt, outcome: Outcome, { now, result, error, cancellation }: Final): Completion {
  const { taskId, workerId, assignment, host, release, startedAt, log, history, parent, batch } = attempt;
  const status: Unfinished = { outcome, attempts: assignment.attempt, workerId, finishedAt: now };
  if (result !== undefined) status.result = result;
  if (error !== undefined) status.error = error;
  if (host !== undefined) status.host = host;
  if (release !== undefined) status.release = release;
  if (startedAt !== undefined) status.startedAt = startedAt;
  if (log !== undefined) status.log = log;
  if (history !== undefined && history.length > 0) status.history = history;
  if (cancellation !== undefined) status.cancellation = cancellation;
  if (parent !== undefined) status.parent = parent;
  return { kind: 'final', taskId, status, batch };
}
