import type { TaskId } from '@reeve/tasks';

/** The number of 32-bit words in a task id. */
export const ID_WORDS = 4;

const WORD_DIGITS = 8;
const TEMPLATE = '00000000-0000-0000-0000-000000000000';
/** The position of each hexadecimal digit in an id. */
const POSITIONS = Uint8Array.from([...TEMPLATE].flatMap((character, at) => (character === '0' ? [at] : [])));
const DIGIT_0 = 0x30;
const LETTER_A = 0x61;
const text = Buffer.from(TEMPLATE, 'latin1');

/** Writes an id as `ID_WORDS` words. Malformed text gives arbitrary words. */
export function writeIdWords(taskId: TaskId, words: Int32Array, start: number): void {
  for (let word = 0; word < ID_WORDS; word += 1) {
    let value = 0;
    for (let digit = 0; digit < WORD_DIGITS; digit += 1) {
      const code = taskId.charCodeAt(POSITIONS[word * WORD_DIGITS + digit] as number);
      value = (value << 4) | (code < LETTER_A ? code - DIGIT_0 : code - LETTER_A + 10);
    }
    words[start + word] = value;
  }
}

export function readIdWords(words: Int32Array, start: number): TaskId {
  for (let word = 0; word < ID_WORDS; word += 1) {
    let value = words[start + word] as number;
    for (let digit = 0; digit < WORD_DIGITS; digit += 1, value <<= 4) {
      const nibble = value >>> 28;
      text[POSITIONS[word * WORD_DIGITS + digit] as number] = nibble < 10 ? DIGIT_0 + nibble : LETTER_A + nibble - 10;
    }
  }
  return text.latin1Slice() as TaskId;
}

export function hashIdWords(words: Int32Array, start: number): number {
  let hash = 0;
  for (let word = 0; word < ID_WORDS; word += 1) {
    hash = Math.imul(hash ^ (words[start + word] as number), 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  return hash;
}
