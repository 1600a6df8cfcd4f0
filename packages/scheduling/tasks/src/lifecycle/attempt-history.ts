import { decodeCanceller } from '../records/canceller.ts';
import { cutText } from '../records/encrypted.ts';
import {
  type Assignment,
  type Cancellation,
  HISTORY_MAX,
  type PastAttempt,
  type RetryRecord,
  type TaskError,
  type TaskStatus,
} from '../records/task.ts';

/** An attempt that has just finished. */
interface EndedAttempt {
  readonly assignment: Assignment;
  readonly workerId: string;
  readonly host?: string | undefined;
  readonly release?: string | undefined;
  readonly startedAt?: number | undefined;
  readonly history?: readonly PastAttempt[] | undefined;
}

/** Formats who cancelled a task and why, as a suffix for a message. */
export function describeCanceller(cancellation: Cancellation): string {
  const { by, reason } = cancellation;
  if (decodeCanceller(cancellation) === 'deadline') return ' because its deadline passed';
  return `${by === undefined ? '' : ` by ${by}`}${reason === undefined ? '' : `: ${reason}`}`;
}

/** The length of an error message in the history. */
const MESSAGE_LENGTH_MAX = 100;

/** Returns the history with a just-finished attempt appended. */
export function historyWith(
  ended: EndedAttempt,
  { code, message, exitCode }: TaskError,
  now: number,
): readonly PastAttempt[] {
  const { assignment, workerId, host, release, startedAt, history = [] } = ended;
  const attempt = { attempt: assignment.attempt, workerId, host, release, startedAt };
  return append(history, { ...attempt, endedAt: now, code, message: abbreviate(message), exitCode });
}

type Fields = { readonly [Name in keyof PastAttempt]: PastAttempt[Name] | undefined };

/** Leaves out the fields that are undefined, and the oldest attempts. */
function append(history: readonly PastAttempt[], fields: Fields): readonly PastAttempt[] {
  const last: object = Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
  return [...history, last as PastAttempt].slice(-HISTORY_MAX);
}

function abbreviate(message: string): string {
  const line = message.trim().replaceAll(/\s+/g, ' ');
  const start = line.length <= MESSAGE_LENGTH_MAX ? line : cutText(line, MESSAGE_LENGTH_MAX - 1);
  return start === line ? line : `${start}…`;
}

/** Returns a task's finished attempts, oldest first. */
export function pastAttempts({ status, retry }: PastRecords): readonly PastAttempt[] {
  if (status === undefined) return retry?.history ?? [];
  const { attempts, workerId, host, release, startedAt, finishedAt, error } = status;
  // A stored status may have left the history in the retry record.
  const history = status.history ?? retry?.history ?? [];
  if (workerId === undefined) return history;
  const attempt = { attempt: attempts, workerId, host, release, startedAt, endedAt: finishedAt };
  const { code = status.outcome, exitCode } = error ?? {};
  return append(history, { ...attempt, code, message: error && abbreviate(error.message), exitCode });
}

interface PastRecords {
  readonly status?: TaskStatus | undefined;
  readonly retry?: RetryRecord | undefined;
}
