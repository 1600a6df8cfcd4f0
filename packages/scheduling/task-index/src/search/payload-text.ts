import { isEncrypted, maskValue, readContent, type TaskMasks, type TaskSpec } from '@reeve/tasks';

/** Number of characters of each payload that are searchable. */
export const PAYLOAD_TEXT_MAX = 1_024;

/**
 * Returns a task's search text: the payload's keys and values in order, or the command's words. Quotes and brackets are
 * omitted, so searches do not depend on JSON syntax.
 */
export function payloadSearchText({ work }: Pick<TaskSpec, 'work'>): string {
  const words: string[] = [];
  if (work.kind === 'handler') addWords(words, work.payload, PAYLOAD_TEXT_MAX);
  else addWords(words, [work.shell, work.argv], PAYLOAD_TEXT_MAX);
  return searchable(words.join(' ').slice(0, PAYLOAD_TEXT_MAX));
}

/** Normalizes text for case-insensitive search. */
export function searchable(text: string): string {
  return text.toLowerCase();
}

/** Appends a value's words up to `room` characters. Returns the room left. */
function addWords(words: string[], stored: unknown, room: number): number {
  const value = readContent(stored);
  if (value === null || value === undefined || room <= 0 || isEncrypted(value)) return room;
  if (typeof value !== 'object') {
    const text = String(value).slice(0, room);
    words.push(text);
    return room - text.length - 1;
  }
  let left = room;
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length && left > 0; at += 1) left = addWords(words, value[at], left);
    return left;
  }
  for (const name in value) {
    if (left <= 0) break;
    left = addWords(words, name, left);
    left = addWords(words, (value as Readonly<Record<string, unknown>>)[name], left);
  }
  return left;
}

/** Returns the search text of a task without its sensitive values. */
export function maskedSearchText({ work }: Pick<TaskSpec, 'work'>, masks: TaskMasks | undefined): string {
  const isPlain = masks === undefined || work.kind === 'command';
  return payloadSearchText({ work: isPlain ? work : { ...work, payload: maskValue(work.payload, masks.payload) } });
}
