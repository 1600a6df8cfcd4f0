import type { TaskId } from '@reeve/tasks';

/** A 128-bit task id is stored as four 32-bit words. */
export const WORDS = 4;
/** The first 48 bits are a timestamp in milliseconds. */
const LOW_TIME_BITS = 65_536;

/** Parses a task id into words, skipping the hyphens. */
export function writeWords(taskId: TaskId, words: Uint32Array, at: number): void {
  words[at] = hex(taskId, 0, 8);
  words[at + 1] = hex(taskId, 9, 13) * LOW_TIME_BITS + hex(taskId, 14, 18);
  words[at + 2] = hex(taskId, 19, 23) * LOW_TIME_BITS + hex(taskId, 24, 28);
  words[at + 3] = hex(taskId, 28, 36);
}

function hex(text: string, from: number, to: number): number {
  let value = 0;
  for (let at = from; at < to; at += 1) {
    const code = text.charCodeAt(at);
    value = value * 16 + (code < 0x61 ? code - 0x30 : code - 0x57);
  }
  return value;
}

/** Formats the words as a task id. */
export function readWords(words: Uint32Array, at: number): TaskId {
  const text = [0, 1, 2, 3].map((i) => (words[at + i] as number).toString(16).padStart(8, '0')).join('');
  const parts = [text.slice(0, 8), text.slice(8, 12), text.slice(12, 16), text.slice(16, 20), text.slice(20)];
  return parts.join('-') as TaskId;
}

/** Returns an id's timestamp in milliseconds since the epoch. */
export function readTimestamp(words: Uint32Array, at: number): number {
  return (words[at] as number) * LOW_TIME_BITS + ((words[at + 1] as number) >>> 16);
}

/** Compares two ids. Negative if the first is older. */
export function compareWords(a: Uint32Array, atA: number, b: Uint32Array, atB: number): number {
  for (let i = 0; i < WORDS; i += 1) {
    const difference = (a[atA + i] as number) - (b[atB + i] as number);
    if (difference !== 0) return difference;
  }
  return 0;
}
