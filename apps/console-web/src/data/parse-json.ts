import { readJson } from '@reeve/base/exact-json';
import { RequestError } from './api.ts';

/** Parses typed JSON as the server does, which refuses a number that it would round. Blank text has no value. @throws RequestError */
export function parseJson(label: string, text: string): unknown {
  if (text.trim() === '') return undefined;
  const json = readJson(text);
  if ('value' in json) return json.value;
  const example = json.kind === 'syntax' ? ' Example: {"name": "Ada"}' : '';
  throw new RequestError({ detail: `${label} ${json.problem}.${example}` });
}

/** Like `parseJson`, for an object. Blank text is an empty one. @throws RequestError */
export function parseJsonObject(label: string, text: string): object {
  const value = parseJson(label, text) ?? {};
  if (typeof value === 'object' && !Array.isArray(value)) return value;
  throw new RequestError({ detail: `${label} must be a JSON object, such as {"name": "Ada"}.` });
}

export function formatJson(value: unknown): string {
  return value === undefined ? '' : JSON.stringify(value, null, 2);
}
