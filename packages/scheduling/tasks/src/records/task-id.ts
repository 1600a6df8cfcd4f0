import { invariant } from '@reeve/base';

/** A task id: a UUIDv7, ordered by time. The submitter creates it, which makes submitting idempotent. */
export type TaskId = string & { readonly brand: 'TaskId' };

/** Number of random bytes that `newTaskId` needs. */
export const TASK_ID_RANDOM_BYTES = 10;

/** The length of the 48-bit timestamp, including its hyphen. */
const TIME_CHARACTERS = 13;
const HYPHEN = 0x2d;
const DIGIT_0 = 0x30;
const LETTER_A = 0x61;
/** The digits that begin with the two variant bits. */
const VARIANT_DIGITS = '89ab';

const PATTERN = /^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/;

/**
 * Creates a UUIDv7 (RFC 9562, section 5.7) from a time in milliseconds and 74 random bits.
 *
 * @param random `TASK_ID_RANDOM_BYTES` uniformly random bytes
 */
export function newTaskId(now: number, random: Uint8Array): TaskId {
  invariant(random.length >= TASK_ID_RANDOM_BYTES, 'a task id needs 10 random bytes');
  return deriveTaskId(now, Buffer.from(random).toString('hex', 0, TASK_ID_RANDOM_BYTES));
}

/** Like `newTaskId`, with the bytes as lowercase hexadecimal digits, such as those of a hash. */
export function deriveTaskId(now: number, hex: string): TaskId {
  const time = now.toString(16).padStart(12, '0');
  const variant = VARIANT_DIGITS[Number.parseInt(hex.charAt(4), 16) % VARIANT_DIGITS.length];
  return `${time.slice(0, 8)}-${time.slice(8)}-7${hex.slice(1, 4)}-${variant}${hex.slice(5, 8)}-${hex.slice(8, 20)}` as TaskId;
}

/** Whether `text` is a lowercase UUIDv7. */
export function isTaskId(text: string): text is TaskId {
  return PATTERN.test(text);
}

/** Returns an id's timestamp, in milliseconds since the epoch on the submitter's clock. */
export function taskIdTime(taskId: TaskId): number {
  let time = 0;
  // Parsed by hand for speed: a new primary does this for every task.
  for (let at = 0; at < TIME_CHARACTERS; at += 1) {
    const code = taskId.charCodeAt(at);
    if (code !== HYPHEN) time = time * 16 + (code < LETTER_A ? code - DIGIT_0 : code - LETTER_A + 10);
  }
  return time;
}
