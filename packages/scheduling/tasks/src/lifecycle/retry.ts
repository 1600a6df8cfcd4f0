import { type Backoff, backoffMs, type Random, unreachable } from '@reeve/base';
import { WAIT_MS_MAX } from '../durable/journal.ts';
import type { RestartRequest } from '../families/family-request.ts';
import { addFailure, isCountedFailure, isSpare, type Spares, toMarkPaths } from '../limits/breaker-guard.ts';
import { findKeptKeys, type KeyKeeper } from '../limits/kept-keys.ts';
import { findNamedKeys, type KeyHold } from '../limits/key-holds.ts';
import { isCrashOrHang } from '../placement/bundles.ts';
import { decodeCanceller } from '../records/canceller.ts';
import type {
  Assignment,
  BlobReference,
  Bundle,
  Cancellation,
  LoggedOutput,
  LogSegment,
  Outcome,
  PastAttempt,
  RetainTimes,
  RetryPolicy,
  RetryRecord,
  TaskError,
  TaskId,
  TaskStatus,
  WakeConditions,
} from '../records/task.ts';
import { type AttemptEnd, countCrashes, countFailures, encodeEnd } from '../records/task-progress.ts';
import { describeCanceller, historyWith } from './attempt-history.ts';
import type { Resumed } from './resumptions.ts';

/** A repeatable task that loses more workers than this is suspected of crashing them, and finishes as `lost`. */
export const WORKERS_LOST_MAX = 5;

/** A task that asks for one more deferral fails with `deferred_too_often`. */
export const DEFERRALS_MAX = 1_000;

/** A longer deferral or hold is shortened to this. */
export const DEFERRAL_MS_MAX = 24 * 3_600_000;

/** A clean-up whose attempt fails, for example by a crash, gets this many retries beyond the task's policy. */
const CLEAN_UP_RETRIES = 3;

/** Limits the list of log locations, because every suspension rewrites it. Older output can no longer be found. */
const LOG_SEGMENTS_MAX = 50;

const UNCONDITIONAL_SUSPENSION_MS = 5_000;

// Half of each wait is random, so that tasks that failed together do not retry together.
const RETRY_JITTER = 0.5;

/** The error of an attempt that a cancellation has ended. */
const CANCELLED: TaskError = { code: 'cancelled', message: 'The task was cancelled' };

/** The outcome of an attempt, ready to write: a final status or a retry record. */
export type Completion = (
  | { readonly kind: 'final'; readonly taskId: TaskId; readonly status: TaskStatus }
  | { readonly kind: 'retry'; readonly taskId: TaskId; readonly record: RetryRecord }
) & {
  /** The batch that assigned the task. */
  readonly batch?: string | undefined;
  /** The keys that the handler asked to pause. */
  readonly holds?: readonly KeyHold[];
  /** The reports to its circuit breakers, as paths below `holds`. */
  readonly marks?: readonly string[];
  /** Written together with the retry record. */
  readonly restart?: RestartRequest;
};

/** The clean-up of a cancelled durable handler. */
export interface CleanUp {
  /** The first clean-up step that has failed or is unfinished. */
  readonly step?: { readonly name: string; readonly error?: TaskError | undefined } | undefined;
}

/** One attempt, as seen by its worker. */
export interface Attempt extends KeyKeeper {
  readonly taskId: TaskId;
  readonly workerId: string;
  readonly assignment: Assignment;
  /** The start time in milliseconds since the epoch. Absent if it never started. */
  readonly startedAt?: number | undefined;
  readonly host?: string | undefined;
  readonly release?: string | undefined;
  /** The batch that assigned the task. */
  readonly batch?: string | undefined;
  /** The tail of its output, including that of the attempt that it continues. */
  readonly log?: string | undefined;
  /** The size of its own output. */
  readonly logBytes?: number | undefined;
  readonly logged?: LoggedOutput | undefined;
  /** The history of earlier attempts. */
  readonly history?: readonly PastAttempt[] | undefined;
  /** The task's parent. */
  readonly parent?: TaskId | undefined;
  readonly retainMs?: RetainTimes | undefined;
  /** Number of earlier attempts that were deferred. */
  readonly deferrals?: number | undefined;
  readonly spares?: Spares | undefined;
  readonly resumed?: Resumed | undefined;
  /** Its last progress, which a suspension keeps. */
  readonly progress?: RetryRecord['progress'] | undefined;
  /** Whether the worker knows that the handler was never called. A final status does not count such an attempt. */
  readonly isUnused?: boolean | undefined;
  /** Present if the task is cancelled and has to clean up first. */
  readonly cleanUp?: CleanUp | undefined;
  /** Present if the handler has returned a restart, which the attempt's suspension then requests. */
  readonly restart?: RestartRequest | undefined;
  /** The keys of its steps that a `RetryAfter` has named. */
  readonly stepKeys?: readonly string[] | undefined;
}

/**
 * Whether to run a failed task again. `policy`: as its retry policy allows. `never`: another attempt cannot help.
 * `reassign`: the worker is shutting down, so the task moves to another worker without using up a retry.
 * `later`: the handler deferred the task, which does not use up a retry either. `resume`: the task is suspended.
 */
export type RetryDecision = 'policy' | 'never' | 'reassign' | 'later' | 'resume';

/** The result of one attempt, from the handler's return to the stored record. A cancellation is the error `cancelled`. */
export type AttemptResult = (
  | { readonly kind: 'succeeded'; readonly result: unknown; readonly resultBlob?: BlobReference }
  | {
      readonly kind: 'failed';
      readonly error: TaskError;
      readonly retry: RetryDecision;
      /** Overrides the backoff of the retry policy. */
      readonly tryAfterMs?: number | undefined;
      /** A key of the task, or its family, to pause for as long as the task itself waits. */
      readonly holdKey?: string | undefined;
      /** With `resume`: what the task waits for. */
      readonly wake?: WakeConditions | undefined;
      /** With `later`: the half of its bundle with which the task runs again. */
      readonly half?: Bundle | undefined;
      /** The failure is that of this task, and not of the whole call of its batch handler. */
      readonly isItemError?: true | undefined;
    }
) & {
  /** Set by the executor, in epoch milliseconds. Missing if the attempt never started. */
  readonly startedAt?: number;
};

/** The completion time, the retry policy and the source of jitter. */
export interface CompletionContext {
  /** Milliseconds since the epoch. */
  readonly now: number;
  /** How far `now` may be behind the coordinators' clock. A backoff or a deferral is that much longer, never shorter. */
  readonly lagMs?: number;
  readonly random: Random;
  readonly policy: RetryPolicy;
}

/** Whether an attempt with this error ends its task as `cancelled`. */
export function isCancellation({ code }: TaskError): boolean {
  return code === 'cancelled' || code === 'replaced';
}

/** Builds the record that a worker writes when an attempt finishes. */
export function completeAttempt(ended: Attempt, result: AttemptResult, context: CompletionContext): Completion {
  const completion = toCompletion(includeSuspensions(ended), result, context);
  const { guard } = ended.assignment;
  if (guard === undefined) return completion;
  // The primary sees other tasks finish anyway, which saves a mark for each.
  const hasPassed = guard.isProbe && (result.kind === 'succeeded' || completion.restart !== undefined);
  if (!hasPassed && (result.kind === 'succeeded' || !isCountedFailure(result))) return completion;
  return { ...completion, marks: toMarkPaths(guard, ended.taskId, hasPassed ? 'passed' : 'failed') };
}

function toCompletion(attempt: Attempt, result: AttemptResult, context: CompletionContext): Completion {
  switch (result.kind) {
    case 'succeeded':
      return buildFinal(attempt, 'succeeded', {
        result: result.result,
        resultBlob: result.resultBlob,
        now: context.now,
      });
    case 'failed':
      if (isCancellation(result.error)) return buildCancelled(attempt, result.error, { now: context.now });
      if (result.wake !== undefined && attempt.assignment.repeat === 'repeatable') {
        if (attempt.restart !== undefined) return buildRestart(attempt, attempt.restart);
        return buildSuspension(attempt, result.wake, context.now);
      }
      if (result.retry === 'reassign' && attempt.assignment.repeat === 'repeatable') {
        return buildReassignment(attempt, context.now);
      }
      if (result.error.code === 'worker_stopped' && result.retry === 'never')
        return buildInterrupted(attempt, context.now);
      if (attempt.cleanUp !== undefined) return completeFailedCleanUp(attempt, result, context);
      return completeFailure(attempt, result, context);
    default:
      return unreachable(result);
  }
}

/** Moves the start of a resumption back to that of the attempt that it continues. */
function includeSuspensions(attempt: Attempt): Attempt {
  const first = attempt.resumed?.startedAt;
  return first === undefined ? attempt : { ...attempt, startedAt: Math.min(first, attempt.startedAt ?? first) };
}

/** A graceful stop always retries the task, because a long task may outlive many workers. */
function buildReassignment(ended: Attempt, now: number): Completion {
  const lastError = { code: 'worker_stopped', message: `worker ${ended.workerId} was stopped` };
  return buildRequeue(ended, 'worker_stopped', {
    notBefore: 0,
    lastError,
    history: historyWith(ended, lastError, now),
  });
}

/** An at-most-once task whose worker was stopped has an unknown outcome, as if that worker had crashed. */
function buildInterrupted(ended: Attempt, now: number): Completion {
  const message = `worker ${ended.workerId} was stopped while running this at-most-once task; check its side effects, then retry or delete it`;
  return buildFinal(ended, 'lost', { error: { code: 'worker_stopped', message }, now });
}

/** A suspension that nothing would end gets a timer, so that its task is delayed rather than lost. */
function toWakeable(wake: WakeConditions, now: number): WakeConditions {
  const { until, signals = [], anyOf = [], allOf = [], steps = [] } = wake;
  const canWake = until !== undefined || signals.length + anyOf.length + allOf.length + steps.length > 0;
  return canWake ? wake : { ...wake, until: now + UNCONDITIONAL_SUSPENSION_MS };
}

/** Without a timer, `notBefore` is far ahead, so that the task never counts as due. */
function buildSuspension(ended: Attempt, wake: WakeConditions, now: number): Completion {
  const suspended = toWakeable(wake, now);
  const { history, startedAt, progress, logged = ended.resumed?.output?.logged } = ended;
  const notBefore = Math.max(0, Math.ceil(suspended.until ?? now + WAIT_MS_MAX));
  return buildRequeue(ended, 'suspension', {
    notBefore,
    suspended,
    ...(ended.restart && { beginsRun: true }),
    ...(startedAt !== undefined && { startedAt }),
    ...(history && { history }),
    ...(logged && { logged }),
    ...(progress && { progress }),
    ...continueLog(ended),
  });
}

/** The next run has all its retries and deferrals, and logs its output from the start. */
function buildRestart(ended: Attempt, restart: RestartRequest): Completion {
  const assignment = { ...ended.assignment, workersLost: ended.assignment.attempt - 1 };
  const output = ended.resumed?.output && { ...ended.resumed.output, logged: undefined };
  const resumed = ended.resumed && { ...ended.resumed, output };
  const next = { ...ended, assignment, resumed, deferrals: 0, spares: undefined, logged: undefined };
  return { ...buildSuspension(next, { until: 0 }, 0), restart };
}

/** Ends an attempt with a retry record. */
function buildRequeue(
  ended: Attempt,
  end: AttemptEnd,
  fields: Omit<RetryRecord, keyof ReturnType<typeof encodeEnd>>,
): Completion {
  const keeps = findKeptKeys(ended, end);
  const record = {
    ...encodeEnd(ended.assignment, end),
    ...countFields(ended),
    ...(ended.spares && { spares: ended.spares }),
    ...(ended.log !== undefined && { log: ended.log }),
    ...(ended.resumed && continueLog(ended)),
    ...fields,
    ...(keeps.length > 0 && { keeps }),
    ...(ended.isCleaningUp === true && { cleaningUp: true as const }),
  };
  return { kind: 'retry', taskId: ended.taskId, record, batch: ended.batch };
}

/** Builds the record that the primary writes for an attempt that a graceful stop has interrupted. */
export function completeStoppedAttempt(attempt: Attempt, now: number): Completion {
  return attempt.assignment.repeat === 'once' ? buildInterrupted(attempt, now) : buildReassignment(attempt, now);
}

/** Builds the record that the primary writes for an assignment whose worker is gone. */
export function completeLostAttempt(attempt: Attempt, now: number): Completion {
  const { workerId, assignment } = attempt;
  const crashes = countCrashes(assignment) + 1;
  const code = 'worker_lost';
  if (assignment.repeat === 'once') {
    const message = `worker ${workerId} was lost while running this at-most-once task; check its side effects, then retry or delete it`;
    return buildFinal(attempt, 'lost', { error: { code, message }, now });
  }
  if (crashes > WORKERS_LOST_MAX) {
    const message = `${crashes} workers were lost while running this task, most recently ${workerId}; the task may be crashing them`;
    return buildFinal(attempt, 'lost', { error: { code, message }, now });
  }
  const lastError = { code, message: `worker ${workerId} was lost` };
  return buildRequeue(attempt, code, { notBefore: 0, lastError, history: historyWith(attempt, lastError, now) });
}

type Failed = Extract<AttemptResult, { kind: 'failed' }>;

/** Retries a clean-up that has failed. After the last retry, the task ends as cancelled. */
function completeFailedCleanUp(ended: Attempt, result: Failed, context: CompletionContext): Completion {
  const policy = { ...context.policy, attemptsMax: context.policy.attemptsMax + CLEAN_UP_RETRIES };
  const completion = completeFailure(ended, result, { ...context, policy });
  if (completion.kind === 'retry') return completion;
  const { error = result.error } = completion.status;
  const reason = { ...CANCELLED, ...(error.undoFailed && { undoFailed: error.undoFailed }) };
  const cancelled = buildCancelled(ended, reason, { now: context.now, ...(ended.isCleaningUp && { cause: error }) });
  return completion.holds === undefined ? cancelled : { ...cancelled, holds: completion.holds };
}

function completeFailure(ended: Attempt, requested: Failed, context: CompletionContext): Completion {
  const { assignment, deferrals = 0, keys = [], stepKeys = [] } = ended;
  const { now, random, policy } = context;
  const result = limitDeferral(requested, { repeat: assignment.repeat, deferrals });
  const { error, retry, holdKey } = result;
  const { guard, repeat } = assignment;
  const isCounted = guard !== undefined && isCountedFailure(result);
  const isShared = assignment.bundle !== undefined && !result.isItemError;
  // Each task of the call runs alone next, which shows whether it was the cause.
  const isSuspect = isShared && retry === 'policy' && isCrashOrHang(error);
  const isSpared = repeat === 'repeatable' && (isSuspect || (isCounted && isSpare(guard, ended.spares)));
  const isDeferral = requested.retry === 'later' || isSpared;
  const backoff = toBackoff(policy);
  const delayMs =
    result.tryAfterMs ?? backoffMs(backoff, isDeferral ? deferrals + 1 : countFailures(assignment) + 1, random);
  const from = delayMs > 0 ? now + (context.lagMs ?? 0) : now;
  const notBefore = from + (isDeferral ? Math.min(delayMs, DEFERRAL_MS_MAX) : delayMs);
  const spares = isCounted && { spares: addFailure(guard, ended.spares, now + (context.lagMs ?? 0)) };
  const fields = { notBefore, lastError: error, history: historyWith(ended, error, now), ...spares };
  const completion =
    retry === 'later' || isSpared
      ? buildRequeue(ended, 'deferral', {
          ...fields,
          deferrals: deferrals + 1,
          ...(result.half && { half: result.half }),
        })
      : shouldRetry(ended, result, policy)
        ? buildRequeue(ended, 'failure', fields)
        : buildFinal(ended, 'failed', { error: isShared ? toSharedError(error) : error, now });
  if (holdKey === undefined) return completion;
  // The hold also applies if this task fails for good: the service that it called is still overloaded.
  const until = Math.ceil(Math.min(notBefore, from + DEFERRAL_MS_MAX));
  const held = findNamedKeys(holdKey, [...new Set([...keys, ...stepKeys])]);
  return { ...completion, holds: held.map((key) => ({ key, until })) };
}

/**
 * The error of a call with several tasks may quote any of their payloads. A final message leaves the task's queue, in its
 * webhook and in the errors of its parents, so the text moves to the fields that need the right to read those payloads.
 */
function toSharedError({ message, cause, errors, errorsOmitted, ...error }: TaskError): TaskError {
  return {
    ...error,
    message: `The call of its batch failed with ${error.code}. See the error's cause or stack, which may quote other tasks.`,
    stack: error.stack ?? message,
    cause: { message, ...(cause && { cause }), ...(errors && { errors }), ...(errorsOmitted && { errorsOmitted }) },
  };
}

/** Turns a deferral into a final failure if the task may not be deferred. Returns any other result unchanged. */
export function limitDeferral(
  result: Failed,
  { repeat, deferrals }: { readonly repeat: Assignment['repeat']; readonly deferrals: number },
): Failed {
  if (result.retry !== 'later') return result;
  const { error } = result;
  if (repeat === 'once') {
    const message = `An at-most-once task cannot be deferred, because it never starts twice: ${error.message}`;
    return { ...result, retry: 'never', error: { ...error, code: 'handler_failed', message } };
  }
  if (deferrals < DEFERRALS_MAX) return result;
  const message = `The task was deferred ${DEFERRALS_MAX} times, which is the limit; use longer delays: ${error.message}`;
  return { ...result, retry: 'never', error: { ...error, code: 'deferred_too_often', message } };
}

function shouldRetry({ assignment }: Attempt, { retry }: Failed, policy: RetryPolicy): boolean {
  return retry === 'policy' && assignment.repeat === 'repeatable' && retriesLeft(assignment, policy) > 0;
}

export function toBackoff(policy: RetryPolicy): Backoff {
  return { baseMs: policy.backoffMs, factor: 2, ceilingMs: policy.backoffMaxMs, jitter: RETRY_JITTER };
}

/** The number of retries that the policy allows a repeatable task if this attempt fails. */
export function retriesLeft(assignment: Assignment, policy: RetryPolicy): number {
  return Math.max(0, policy.attemptsMax - countFailures(assignment) - 1);
}

/** `cause` is the error that ended the clean-up. */
function buildCancelled(
  attempt: Attempt,
  error: TaskError,
  { now, cause }: { readonly now: number; readonly cause?: TaskError },
): Completion {
  const { cancellation } = attempt.assignment;
  // An error with a cause already says what ended the clean-up.
  const incomplete = error.cause === undefined ? describeCleanUp(attempt, cause) : '';
  // The canceller belongs to the first clause, which a note about the clean-up may follow.
  const { length } = error.message.startsWith(CANCELLED.message) ? CANCELLED.message : error.message;
  const message = `${error.message.slice(0, length)}${describeCanceller(cancellation ?? {})}${error.message.slice(length)}${incomplete}`;
  const code = decodeCanceller(cancellation ?? {}) === 'replacement' ? 'replaced' : error.code;
  return buildFinal(attempt, 'cancelled', { error: { ...error, code, message }, cancellation, now });
}

function describeCleanUp({ cleanUp }: Attempt, cause: TaskError | undefined): string {
  const step = cleanUp?.step;
  const error = cause ?? step?.error;
  if (step === undefined && error === undefined) return '';
  const subject = step === undefined ? 'its clean-up' : `its clean-up step ${JSON.stringify(step.name)}`;
  return `; ${subject} did not complete${error === undefined ? '' : `: ${error.message}`}`;
}

/** Adds an attempt's output to the log of a task that is or was suspended. */
function continueLog(ended: Attempt): Pick<RetryRecord, 'log' | 'logSegments'> {
  const { assignment, workerId, host, resumed, log = resumed?.output?.tail, logBytes: bytes = 0 } = ended;
  const from = resumed?.output?.bytes ?? 0;
  const own: LogSegment = { attempt: assignment.attempt, workerId, ...(host !== undefined && { host }), from, bytes };
  const logSegments = [...(resumed?.logSegments ?? []), ...(bytes > 0 ? [own] : [])].slice(-LOG_SEGMENTS_MAX);
  return { ...(log !== undefined && { log }), ...(logSegments.length > 0 && { logSegments }) };
}

function countFields({ deferrals = 0, resumed }: Attempt): Pick<RetryRecord, 'deferrals' | 'resumptions'> {
  return { ...(deferrals > 0 && { deferrals }), ...(resumed && { resumptions: resumed.resumptions }) };
}

type Final = {
  readonly now: number;
  readonly result?: unknown;
  readonly resultBlob?: BlobReference | undefined;
  readonly error?: TaskError | undefined;
  readonly cancellation?: Cancellation | undefined;
};

type MutableStatus = { -readonly [K in keyof TaskStatus]: TaskStatus[K] };

// Assigns field by field, because spreading is several times slower and this runs for every task.
function buildFinal(
  attempt: Attempt,
  outcome: Outcome,
  { now, result, resultBlob, error, cancellation }: Final,
): Completion {
  const { taskId, workerId, assignment, host, release, startedAt, log, history, parent, batch } = attempt;
  const attempts = assignment.attempt - (attempt.isUnused === true ? 1 : 0);
  const status: MutableStatus = { outcome, attempts, workerId, finishedAt: now };
  if (result !== undefined) status.result = result;
  if (resultBlob !== undefined) status.resultBlob = resultBlob;
  if (error !== undefined) status.error = error;
  if (host !== undefined) status.host = host;
  if (release !== undefined) status.release = release;
  if (startedAt !== undefined) status.startedAt = startedAt;
  if (log !== undefined) status.log = log;
  if (history !== undefined && history.length > 0) status.history = history;
  if (cancellation !== undefined) status.cancellation = cancellation;
  if (parent !== undefined) status.parent = parent;
  const retainMs = attempt.retainMs?.[outcome];
  if (retainMs !== undefined) status.retainMs = retainMs;
  if (attempt.deferrals) status.deferrals = attempt.deferrals;
  if (attempt.resumed !== undefined) Object.assign(status, countFields(attempt), continueLog(attempt));
  return { kind: 'final', taskId, status, batch };
}
