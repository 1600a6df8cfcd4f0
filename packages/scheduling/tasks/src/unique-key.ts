import type { TaskId } from './task-id.ts';

/** The longest unique key, bytes of UTF-8. */
export const UNIQUE_KEY_BYTES_MAX = 512;
/** What a unique key is made of, for messages. */
export const UNIQUE_KEY_RULE = `1 to ${UNIQUE_KEY_BYTES_MAX} bytes of text without control characters`;
/** The name of a key's znode. */
export const UNIQUE_HASH = /^[0-9a-f]{40}$/;
const TEXT = /^[^\p{Cc}\p{Cs}\u2028\u2029]+$/u;

/** A key that a task takes: while it is taken, no other task of this key is accepted. */
export interface UniqueKey {
  /** As the submitter named it. */
  readonly key: string;
  /** The name of its znode: a hash of the key and of what it is unique among, 40 hexadecimal digits. */
  readonly hash: string;
  /** `all`: unique among all tasks, not only among those of the same handler. */
  readonly scope?: 'all';
  /** `waiting`: it is taken until a worker is given the task, not until the task is finished. */
  readonly while?: 'waiting';
  /** Milliseconds after the submission for which it is taken at least, however soon the task is finished. */
  readonly forMs?: number;
  /** `replace`: this task takes the place of one that no worker was given yet. */
  readonly ifTaken?: 'replace';
  /** It may start at the latest so many milliseconds after the first of those that replaced one another. */
  readonly replaceWithinMs?: number;
}

/** Who holds a unique key (znode `uniques/<bucket>/<hash>`). It means nothing once that task is finished or gone. */
export interface UniqueRecord {
  readonly taskId: TaskId;
  readonly while?: 'waiting';
  /** It is taken until then at least (milliseconds since the epoch), whatever has become of the task. */
  readonly takenUntil?: number;
  /** When the first of those tasks was submitted that replaced one another. */
  readonly since?: number;
}

/** The holder of a key, and where its task stands. It is `started` from the first time on that a worker was given it. */
export interface KeyHolder extends UniqueRecord {
  readonly task: 'waiting' | 'started' | 'finished' | 'gone';
}

/** Whether `text` can be a unique key. */
export function isUniqueKey(text: unknown): text is string {
  return typeof text === 'string' && TEXT.test(text) && Buffer.byteLength(text) <= UNIQUE_KEY_BYTES_MAX;
}

/** What somebody may do with a key who comes at `now`: take it, take the place of its holder, or neither. */
export function decideClaim(
  { ifTaken }: Pick<UniqueKey, 'ifTaken'>,
  holder: KeyHolder | undefined,
  now: number,
): 'take' | 'replace' | 'taken' {
  if (holder === undefined) return 'take';
  if (holder.task === 'waiting') return ifTaken ?? 'taken';
  if (holder.task === 'started' && holder.while !== 'waiting') return 'taken';
  return now < (holder.takenUntil ?? 0) ? 'taken' : 'take';
}
