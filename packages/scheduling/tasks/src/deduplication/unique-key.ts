import type { EmittedTask } from '../records/events.ts';
import { isTaskId, type TaskId } from '../records/task-id.ts';

/** Maximum size of a deduplication key in UTF-8. */
export const UNIQUE_KEY_BYTES_MAX = 512;
/** The format of a deduplication key, for messages. */
export const UNIQUE_KEY_RULE = `1 to ${UNIQUE_KEY_BYTES_MAX} bytes of text without control characters`;
/** The name of a key's znode. */
export const UNIQUE_HASH = /^[0-9a-f]{40}$/;
/**
 * Starts the keys that stand for an HTTP `Idempotency-Key`. Such a key identifies one request, so a repeat gets the
 * same task even if that was cancelled or has expired.
 */
export const IDEMPOTENCY_KEY_PREFIX = 'Idempotency-Key ';
const TEXT = /^[^\p{Cc}\p{Cs}\u2028\u2029]+$/u;

/** A deduplication key. While a task holds it, no other task with this key is accepted. */
export interface UniqueKey {
  /** The key as the submitter gave it. */
  readonly key: string;
  /** The name of its znode: 40 hexadecimal digits that hash the key and its scope. */
  readonly hash: string;
  /** `all`: unique across all tasks, not only those of the same handler. */
  readonly scope?: 'all';
  /** `waiting`: held until the task is assigned, rather than until it finishes. */
  readonly while?: 'waiting';
  /** The minimum hold time after submission in milliseconds, even if the task finishes sooner. */
  readonly forMs?: number;
  /** Once another task has taken the key, this one is superseded, and cannot be retried. */
  readonly latestOnly?: true;
  /** `none`, `ID` or `ID@FINISHED_AT`. Any other task or run that still exists counts as the key's holder. */
  readonly expectLatest?: string;
  /** `replace`: this task replaces a holder that was never assigned (debounce). */
  readonly ifTaken?: 'replace';
  /** The maximum debounce wait in milliseconds, counted from the first of the replaced tasks. */
  readonly replaceWithinMs?: number;
  /** The quiet time of a task with the `debounce` option. Such a task is not retried once a newer one has its key. */
  readonly debounceMs?: number;
  /** When the first of the tasks that it replaced was submitted. It has that task's place in the start order. */
  readonly since?: number;
  /**
   * The task's own delay, and the end of its maximum wait by the coordinators' clock. `notBefore` has the result by the submitters' clocks.
   */
  readonly due?: { readonly delayMs: number; readonly latestAt: number };
  /** The cancelled task from which it took the key. It starts after that task has finished. */
  readonly follows?: TaskId;
  /**
   * For a debounced task: the last earlier task of its key that had started and was unfinished. Any other earlier task has
   * finished or has a retry record, so a primary can order the key without reading every waiting task. Absent if unknown.
   */
  readonly after?: TaskId | 'none';
}

/** The holder of a deduplication key, stored in the znode `uniques/<bucket>/<hash>`. It may outlive its task. */
export interface UniqueRecord {
  readonly taskId: TaskId;
  readonly while?: 'waiting';
  /** The end of its throttle by the coordinators' clock. */
  readonly storedUntil?: number;
  /** Its throttle also lasts for this long after this record's write. A reader adds that to `storedUntil`. */
  readonly storedForMs?: number;
  /** When the first of the replaced tasks was submitted. */
  readonly since?: number;
  /** `since` by the coordinators' clock. 0 stands for the time of this record's write. */
  readonly storedSince?: number;
  /** The task that has to finish before the holder starts. */
  readonly follows?: TaskId;
  /**
   * The `after` of a debounced holder. Absent if it is not recorded, or the holder was retried manually while
   * another task of the key may have been running. Its start then says nothing about the other tasks.
   */
  readonly after?: TaskId | 'none' | 'unknown';
  /** Set if the holder has a deadline, so that submitters read its spec only then. */
  readonly hasDeadline?: true;
  /** Set if the holder is a manual retry with the journal of an earlier run. If it is replaced, a worker has to clean up. */
  readonly hasJournal?: true;
  /** In the receipt of an emit: the call that has made it, and the tasks that it has created. */
  readonly emitted?: { readonly callId: string; readonly tasks: readonly EmittedTask[] };
}

/** A key's holder and the state of its task, which is `started` from its first assignment on. */
export interface KeyHolder extends UniqueRecord {
  readonly task: 'waiting' | 'started' | 'finished' | 'gone';
  /** Set if the task is being cancelled or, with `storedUntil`, if its outcome has ended the throttle. */
  readonly isCancelled?: boolean;
  /** Set if the unfinished task has missed a deadline by the coordinators' clock, so that the primary will end it. */
  readonly isOverdue?: boolean;
  /** Whether `storedUntil` lies ahead, if the reader has checked that on the coordinators' clock. */
  readonly isThrottled?: boolean;
  /** Of its status, if the reader has read that for `expectLatest`. A manual retry changes it. */
  readonly finishedAt?: number;
}

export function isExpectation(text: unknown): text is string {
  return typeof text === 'string' && (text === 'none' || isTaskId(text.replace(/@\d{1,16}$/, '')));
}

function isExpected({ task, taskId, finishedAt }: KeyHolder, expectLatest: string): boolean {
  const [id, at] = expectLatest.split('@');
  return task === 'gone' || (taskId === id && (at === undefined || (finishedAt ?? Number(at)) === Number(at)));
}

export function isUniqueKey(text: unknown): text is string {
  return typeof text === 'string' && TEXT.test(text) && countUtf8Bytes(text) <= UNIQUE_KEY_BYTES_MAX;
}

/** Without `Buffer`, because `reeve/outbox` validates tasks on any runtime. */
function countUtf8Bytes(text: string): number {
  let bytes = 0;
  for (const character of text) {
    const point = character.codePointAt(0) as number;
    bytes += point < 0x80 ? 1 : point < 0x800 ? 2 : point < 0x10000 ? 3 : 4;
  }
  return bytes;
}

/** Whether a task with this status ends its throttle. A lost task may have done its work, so it does not. */
export function isUndone({ outcome }: { readonly outcome: string }): boolean {
  return outcome === 'failed' || outcome === 'cancelled' || outcome === 'expired';
}

/** Whether the holder will not do the work of a submit that joins it. */
export function isAbandoned({ isCancelled, isOverdue }: KeyHolder): boolean {
  return isCancelled === true || isOverdue === true;
}

/** Whether the holder's task is unfinished and has not released the key. */
export function isHolding(holder: KeyHolder): boolean {
  return holder.task === 'waiting' || (holder.task === 'started' && holder.while !== 'waiting');
}

/**
 * Whether an existing task has lost its key for good. A key is deleted only after its holder, so a missing key has had a
 * later one.
 */
export function isSuperseded(taskId: TaskId, unique: UniqueKey, holder: UniqueRecord | undefined): boolean {
  return isLatestOnly(unique) && holder?.taskId !== taskId;
}

/** Whether a later task of the key supersedes this one. Debouncing implies that, whatever is stored. */
export function isLatestOnly(unique: UniqueKey | undefined): boolean {
  return unique?.latestOnly === true || unique?.debounceMs !== undefined;
}

/** Decides whether a submit at `now` may take the key, replace its holder, or neither. */
export function decideClaim(
  { key, ifTaken, expectLatest }: Partial<Pick<UniqueKey, 'key' | 'ifTaken' | 'expectLatest'>>,
  holder: KeyHolder | undefined,
  now: number,
): 'take' | 'replace' | 'taken' {
  if (holder === undefined) return 'take';
  if (expectLatest !== undefined && !isExpected(holder, expectLatest)) return 'taken';
  if (holder.task === 'waiting' && ifTaken === 'replace' && holder.isCancelled !== true) return 'replace';
  if (isAbandoned(holder) && key?.startsWith(IDEMPOTENCY_KEY_PREFIX) !== true) return 'take';
  return isHolding(holder) || (holder.isThrottled ?? now < findThrottleEnd(holder)) ? 'taken' : 'take';
}

/** Turns `storedForMs` into `storedUntil`, given the time of the record's write on the coordinators' clock. */
export function resolveThrottle({ storedForMs, ...record }: UniqueRecord, writtenAt: number): UniqueRecord {
  if (storedForMs === undefined) return record;
  return { ...record, storedUntil: Math.max(record.storedUntil ?? 0, writtenAt + storedForMs) };
}

/** Returns 0 for a key without a throttle. */
export function findThrottleEnd({ storedUntil }: UniqueRecord): number {
  return storedUntil ?? 0;
}
