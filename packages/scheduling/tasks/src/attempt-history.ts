import {
  type Assignment,
  type Cancellation,
  HISTORY_MAX,
  type PastAttempt,
  type RetryRecord,
  type TaskError,
  type TaskStatus,
} from './task.ts';

/** An attempt that has just ended. */
interface EndedAttempt {
  readonly assignment: Assignment;
  readonly workerId: string;
  readonly host?: string | undefined;
  readonly release?: string | undefined;
  readonly startedAt?: number | undefined;
  readonly history?: readonly PastAttempt[] | undefined;
}

/** Who has cancelled a task and why, to be put behind the sentence that says so. */
export function describeCanceller({ by, reason }: Cancellation): string {
  return `${by === undefined ? '' : ` by ${by}`}${reason === undefined ? '' : `: ${reason}`}`;
}

/** So much of an error is remembered, characters. */
const FIRST_WORDS = 100;

/** What is remembered of an attempt that has just ended, and of those before it. */
export function historyWith(ended: EndedAttempt, { code, message }: TaskError, now: number): readonly PastAttempt[] {
  const { assignment, workerId, host, release, startedAt, history = [] } = ended;
  const last: PastAttempt = {
    attempt: assignment.attempt,
    workerId,
    ...(host !== undefined && { host }),
    ...(release !== undefined && { release }),
    ...(startedAt !== undefined && { startedAt }),
    endedAt: now,
    code,
    message: firstWords(message),
  };
  return [...history, last].slice(-HISTORY_MAX);
}

function firstWords(message: string): string {
  const line = message.trim().replaceAll(/\s+/g, ' ');
  return line.length <= FIRST_WORDS ? line : `${line.slice(0, FIRST_WORDS - 1)}…`;
}

/** What is known of the attempts of a task that are over, the oldest first. */
export function pastAttempts({ status, retry }: PastRecords): readonly PastAttempt[] {
  if (status === undefined) return retry?.history ?? [];
  const { attempts, workerId, host, release, startedAt, finishedAt, error } = status;
  // A worker of an older release leaves what was remembered where it is.
  const history = status.history ?? retry?.history ?? [];
  if (workerId === undefined) return history;
  const last: PastAttempt = {
    attempt: attempts,
    workerId,
    ...(host !== undefined && { host }),
    ...(release !== undefined && { release }),
    ...(startedAt !== undefined && { startedAt }),
    endedAt: finishedAt,
    code: error?.code ?? status.outcome,
    ...(error && { message: firstWords(error.message) }),
  };
  return [...history, last].slice(-HISTORY_MAX);
}

interface PastRecords {
  readonly status?: TaskStatus | undefined;
  readonly retry?: RetryRecord | undefined;
}
