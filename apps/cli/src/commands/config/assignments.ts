import type { Readable } from 'node:stream';
import { readJson } from '@reeve/base';
import type { JsonValue } from '@reeve/configuration';
import { usageError } from '../../cli-error.ts';
import { readArgument, readText } from '../../input/text-input.ts';

/** How the values on a command line are to be taken. */
export interface ValueForm {
  /** `text`: as they stand; `json`: JSON where they are, and text where they are not. */
  readonly form: 'text' | 'json';
}

/** The values of `KEY=VALUE` words. A value `@FILE` is read from a file, `-` from standard input. */
export async function assignmentsOf(
  words: readonly string[],
  options: ValueForm & { readonly stdin: Readable },
): Promise<Record<string, JsonValue>> {
  const values: Record<string, JsonValue> = {};
  for (const [at, word] of words.entries()) {
    const equals = word.indexOf('=');
    if (equals < 1) throw usageError(`argument ${at + 1} is not KEY=VALUE`, 'Say it like billing/limits/max=5.');
    const key = word.slice(0, equals);
    if (Object.hasOwn(values, key)) throw usageError(`${key} has two values`, 'Give it once.');
    const { text } = await readArgument(word.slice(equals + 1), { stdin: options.stdin, what: 'the value' });
    values[key] = options.form === 'text' ? text : jsonOrText(key, text);
  }
  return values;
}

/** The values of a file with a JSON object: each object in it is a level of keys. `prefix` goes before all of them. */
export async function documentOf(file: string, prefix: string): Promise<Record<string, JsonValue>> {
  const read = readJson(await readText(file));
  if ('problem' in read) {
    throw usageError(`${file} ${read.problem}`, 'It must hold a JSON object of keys and values.');
  }
  const document = read.value as JsonValue;
  if (typeof document !== 'object' || document === null || Array.isArray(document)) {
    throw usageError(`${file} holds no JSON object`, 'Each name in it is a key, or a level of keys.');
  }
  const { keysOf } = await import('@reeve/configuration');
  return Object.fromEntries(keysOf(document, prefix));
}

function jsonOrText(key: string, text: string): JsonValue {
  const read = readJson(text);
  if ('problem' in read) {
    if (read.kind === 'syntax') return text;
    throw usageError(`the value of ${key} ${read.problem}`, 'Add --text to take every value as text.');
  }
  const { value } = read;
  // A version or a commit may look like a number, and would come back as another text.
  if (typeof value !== 'number' || String(value) === text.trim()) return value as JsonValue;
  const advice = `Say ${key}='"${text.trim()}"' for text, or add --text for all values; or ${key}=${value} for the number.`;
  throw usageError(`the value of ${key}, ${text.trim()}, would become the number ${value}`, advice);
}
