import type { Readable } from 'node:stream';
import { readJson } from '@reeve/base';
import { quote, usageError } from '@reeve/command/cli-error';
import { readArgument, readText } from '@reeve/command/input/text-input';
import type { JsonValue } from '@reeve/configuration';

/** How to interpret values on the command line. */
export interface ValueForm {
  /** `text`: always a string. `json`: parsed as JSON if valid, otherwise a string. */
  readonly form: 'text' | 'json';
}

/** Parses `KEY=VALUE` arguments. A value of `@FILE` is read from a file, and `-` from standard input. */
export async function parseAssignments(
  words: readonly string[],
  options: ValueForm & { readonly stdin: Readable },
): Promise<Record<string, JsonValue>> {
  const values: Record<string, JsonValue> = {};
  for (const [at, word] of words.entries()) {
    const equals = word.indexOf('=');
    if (equals < 1) throw usageError(`Argument ${at + 1} is not KEY=VALUE`, 'Example: billing/limits/max=5.');
    const key = word.slice(0, equals);
    if (Object.hasOwn(values, key)) throw usageError(`Config key ${quote(key)} is set twice`, 'Set each key once.');
    const { text } = await readArgument(word.slice(equals + 1), { stdin: options.stdin, what: 'the value' });
    values[key] = options.form === 'text' ? text : jsonOrText(key, text);
  }
  return values;
}

/** Reads a JSON file and flattens its nested objects into config keys under `prefix`. */
export async function readDocument(file: string, prefix: string): Promise<Record<string, JsonValue>> {
  const read = readJson(await readText(file));
  if ('problem' in read) {
    throw usageError(`${file} ${read.problem}`, 'The file must contain a JSON object of keys and values.');
  }
  const document = read.value as JsonValue;
  if (typeof document !== 'object' || document === null || Array.isArray(document)) {
    throw usageError(`${file} must contain a JSON object`, 'Example: {"limits": {"max": 5}}.');
  }
  const { keysOf } = await import('@reeve/configuration');
  return Object.fromEntries(keysOf(document, prefix));
}

function jsonOrText(key: string, text: string): JsonValue {
  const read = readJson(text);
  if ('problem' in read) {
    if (read.kind === 'syntax') return text;
    throw usageError(`The value of ${key} ${read.problem}`, 'Pass --text to store all values as strings.');
  }
  const { value } = read;
  // A version or commit hash can look like a number, but would not round-trip as one.
  if (typeof value !== 'number' || String(value) === text.trim()) return value as JsonValue;
  const advice = `For a string, write ${key}='"${text.trim()}"' or pass --text. For the number, write ${key}=${value}.`;
  throw usageError(`The value of ${key}, ${quote(text.trim())}, would be stored as the number ${value}`, advice);
}
