import { isUtf8 } from 'node:buffer';
import { isRecord, jsonStringEnd, readJson } from '@reeve/base';
import { findMalformedTag } from '@reeve/base/values';
import { decodeUtf8, parseJson, parseJsonBody } from '../api/request-text.ts';

/** The places in a poll for what a handler has produced. `*` is any index. */
const VALUE_PATH = /^\/(?:running|finished)\/\*\/(?:result|error|save|tryAfterMs|exchange|writes\/\*\/value)$/;
/** The depth of the deepest of these places. */
const PATH_DEPTH_MAX = 5;

/** A hundred years. The end of a longer delay might not be a valid time. */
export const DELAY_MS_MAX = 100 * 365 * 86_400_000;

/** Stands for a value of a poll that cannot be read. */
export class RefusedValue {
  readonly #problem: string;

  constructor(problem: string) {
    this.#problem = problem;
  }

  describe(what: 'result' | 'error' | 'state' | 'chunk' | 'call or result'): string {
    return `The ${what} ${this.#problem}`;
  }
}

/** Returns the reason why a value of a poll cannot be stored. */
export function findRefusal(value: unknown, what: 'result' | 'state'): string | undefined {
  return value instanceof RefusedValue ? value.describe(what) : findMalformedTag(value, what);
}

/**
 * Parses a poll. A value that cannot be read becomes a `RefusedValue`, because a worker may stop all its tasks when its
 * poll is rejected.
 *
 * @throws ApiError `invalid_argument` if the fault is outside the values
 */
export function parsePollBody(bytes: Buffer): unknown {
  const poll = parseWithRefusals(bytes);
  const finished: unknown[] = isRecord(poll) && Array.isArray(poll.finished) ? poll.finished : [];
  // A handler chooses the delay, and other languages have larger integers.
  for (const one of finished)
    if (isRecord(one) && typeof one.tryAfterMs === 'number' && one.tryAfterMs > DELAY_MS_MAX)
      Object.assign(one, { tryAfterMs: DELAY_MS_MAX });
  return poll;
}

function parseWithRefusals(bytes: Buffer): unknown {
  try {
    return parseJsonBody(bytes);
  } catch (error) {
    // Latin-1 keeps each byte, also of a value that is not UTF-8.
    const { outline, values } = cutOutValues(bytes.toString('latin1'));
    if (values.length === 0) throw error;
    const subject = 'The request body';
    return restoreValues(parseJson(decodeUtf8(Buffer.from(outline, 'latin1'), subject), subject), '', values);
  }
}

/** Replaces each value in the text by its index in `values`. */
function cutOutValues(text: string): { readonly outline: string; readonly values: readonly string[] } {
  const values: string[] = [];
  const path: string[] = [];
  const tokens = /["[\]{}:]/g;
  let [outline, copied, lastString] = ['', 0, ''];
  for (let token = tokens.exec(text); token !== null; token = tokens.exec(text)) {
    if (token[0] === '"') {
      tokens.lastIndex = jsonStringEnd(text, token.index) + 1;
      lastString = text.slice(token.index + 1, tokens.lastIndex - 1);
    } else if (token[0] === '[' || token[0] === '{') {
      if (path.push('*') > PATH_DEPTH_MAX) break;
    } else if (token[0] === ':') {
      path.splice(-1, 1, lastString);
      if (!VALUE_PATH.test(`/${path.join('/')}`)) continue;
      const end = findValueEnd(text, tokens.lastIndex);
      outline += `${text.slice(copied, tokens.lastIndex)}${values.length}`;
      values.push(text.slice(tokens.lastIndex, end));
      copied = end;
      tokens.lastIndex = end;
    } else path.pop();
  }
  return { outline: outline + text.slice(copied), values };
}

function findValueEnd(text: string, start: number): number {
  let depth = 0;
  for (let at = start; at < text.length; at += 1) {
    const character = text[at];
    if (character === '"') at = jsonStringEnd(text, at);
    else if (depth === 0 && (character === ',' || character === '}')) return at;
    else if (character === '[' || character === '{') depth += 1;
    else if (character === ']' || character === '}') depth -= 1;
  }
  return text.length;
}

function restoreValues(node: unknown, path: string, values: readonly string[]): unknown {
  if (VALUE_PATH.test(path)) {
    const text = values[Number(node)] ?? '';
    if (path.endsWith('/tryAfterMs')) return Number(text);
    const value = readValue(text);
    if (!(value instanceof RefusedValue)) return value;
    if (path.endsWith('/exchange')) return { unreadable: value.describe('call or result') };
    return path.endsWith('/error') ? { message: value.describe('error') } : value;
  }
  if (Array.isArray(node)) return node.map((item) => restoreValues(item, `${path}/*`, values));
  if (!isRecord(node)) return node;
  return Object.fromEntries(
    Object.entries(node).map(([key, field]) => [key, restoreValues(field, `${path}/${key}`, values)]),
  );
}

function readValue(latin1: string): unknown {
  const bytes = Buffer.from(latin1, 'latin1');
  if (!isUtf8(bytes)) return new RefusedValue('is not valid UTF-8');
  const json = readJson(bytes.toString());
  return 'value' in json ? json.value : new RefusedValue(json.problem);
}
