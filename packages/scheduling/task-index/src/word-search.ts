/* The `search` condition. The index and history test each word by the same rules. */
import type { TaskId } from '@reeve/tasks';
import { searchable } from './search/payload-text.ts';
import type { TaskKind } from './task-row.ts';

/** Each word is matched against every task. */
export const SEARCH_WORDS_MAX = 16;
/** The format of a search, for messages. */
export const SEARCH_RULE = `1 to ${SEARCH_WORDS_MAX} words, such as "invoice Initech"`;

/** White space, and the punctuation with which a list shows payloads and commands. */
const SEPARATORS = /[\s"'\\,:[\]{}$…]+/;
const SHORT_ID_LENGTH = 8;

export function toSearchWords(search: string): readonly string[] {
  return [...new Set(searchable(search).split(SEPARATORS))].filter((word) => word !== '');
}

/** A search without words would select every task. */
export function isValidSearch(search: string): boolean {
  const { length } = toSearchWords(search);
  return search.length <= 1_024 && length > 0 && length <= SEARCH_WORDS_MAX;
}

/** Whether a word is the end of an id: at least the part that lists show. */
export function endsId(taskId: TaskId, word: string): boolean {
  return word.length >= SHORT_ID_LENGTH && taskId.endsWith(word);
}

export function kindContains({ queue, handler, command, schedule }: TaskKind, word: string): boolean {
  return [queue, handler, command, schedule].some((name) => name !== undefined && searchable(name).includes(word));
}
