import type { ReplayPosition } from '../records/task.ts';

export { addFailure, isCountedFailure } from '../limits/breaker-guard.ts';
export { findNamedKeys } from '../limits/key-holds.ts';
export { isLimitKey, isSerialKey, KEYS_MAX, LIMIT_KEY_RULE } from '../limits/limit-key.ts';
export { costOfKey, RATE_AMOUNT_MAX } from '../limits/rate.ts';
export type { CodeStamp, StepLimits, StepWait } from '../records/journal-records.ts';
export type { JournalEntry, ReceivedSignal, WakeConditions } from '../records/task.ts';
export * from './entry-facts.ts';
export * from './entry-names.ts';

/** Maximum number of entries in a task's journal. */
export const JOURNAL_ENTRIES_MAX = 1_000;

/** The room beyond `JOURNAL_ENTRIES_MAX` for the steps of a clean-up. */
export const CLEAN_UP_ENTRIES_MAX = 1_000;

/** Maximum size of one stored journal entry as JSON. */
export const JOURNAL_ENTRY_BYTES_MAX = 256 * 1024;

/** Maximum size of a journal including its blobs, because a replay has all of it in memory. */
export const REPLAY_BYTES_MAX = 256 * 1024 * 1024;

/** Once the stored entries of a task have this size as JSON, further results go to the blob store. */
export const JOURNAL_BYTES_MAX = 4 * 1024 * 1024;

/** Maximum number of signals that a task has been sent and has not consumed. */
export const SIGNALS_PENDING_MAX = 100;

/** A restart keeps the ids of this many consumed signals, to recognize their repetitions. */
export const SIGNAL_RECEIPTS_KEPT = 1_000;

/** Maximum size of the inline payload of a restart as JSON. It leaves room for the task's options. */
export const RESTART_INLINE_BYTES_MAX = 192 * 1024;

/** Maximum size of a signal's inline payload as JSON. */
export const SIGNAL_BYTES_MAX = 64 * 1024;

/** Maximum duration of a sleep or a signal timeout: one year. */
export const WAIT_MS_MAX = 366 * 86_400_000;

/** Maximum number of task ids in each list of a suspension. */
export const AWAITED_TASKS_MAX = 1_000;

export const SIGNAL_NAME_RULE = '1 to 128 letters, digits, ".", "_", ":" or "-", starting with a letter or digit';

/** Whether a value is a valid signal name; see `SIGNAL_NAME_RULE`. */
export function isSignalName(value: unknown): value is string {
  return typeof value === 'string' && /^[A-Za-z0-9][\w.:-]{0,127}$/.test(value);
}

/** Starts the znode name of an answer. */
const ANSWER_PREFIX = '~answer~';

/** Returns the znode name of an answer: a signal that was sent to one wait. */
export function toAnswerName(entryHash: string, signal: string): string {
  return `${ANSWER_PREFIX}${entryHash}~${signal}`;
}

/** Returns the hash of the wait's entry if the znode is an answer. */
export function parseAnswerName(znodeName: string): string | undefined {
  return znodeName.startsWith(ANSWER_PREFIX) ? znodeName.split('~')[2] : undefined;
}

/** Returns the signal name of a pending signal or answer. Undefined for a receipt or marker, which has only one `~`. */
export function parseSignalName(znodeName: string): string | undefined {
  if (znodeName.startsWith(ANSWER_PREFIX)) return znodeName.split('~')[3];
  const end = znodeName.indexOf('~');
  return end > 0 ? znodeName.slice(0, end) : undefined;
}

/** Ends the znode name of a start signal: one that a submit has sent to the holder of its key. */
const START_SUFFIX = /~[\w-]{22}~start(\d+)$/;

/** @param position its place among the signals of one transaction */
export function toStartSuffix(position: number): string {
  return `~start${position}`;
}

/** Whether this is the name or path of a start signal. */
export function isStartSignal(znodeName: string): boolean {
  return START_SUFFIX.test(znodeName);
}

/** Orders the signals that one transaction has created. */
export function readSignalPosition(znodeName: string): number {
  return Number(START_SUFFIX.exec(znodeName)?.[1] ?? 0);
}

/** Returns the position of the write that follows `last`, once the handler has received the outcome with this number. */
export function toNextPosition(last: ReplayPosition, outcome: number): ReplayPosition {
  return { outcome, write: outcome === last.outcome ? last.write + 1 : 1 };
}
