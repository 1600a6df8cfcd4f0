/** Maximum nesting depth of a payload, result or value. Many JSON parsers support no more. */
export const NESTING_MAX = 1_000;

const QUOTE = '"'.charCodeAt(0);
const BACKSLASH = '\\'.charCodeAt(0);
const ARRAY_START = '['.charCodeAt(0);
const ARRAY_END = ']'.charCodeAt(0);
const OBJECT_START = '{'.charCodeAt(0);
const OBJECT_END = '}'.charCodeAt(0);

/** Whether a JSON text is nested deeper than `levelsMax`. */
export function isNestedDeeper(json: string, levelsMax: number): boolean {
  // Each level takes two characters.
  if (json.length <= levelsMax * 2) return false;
  let levels = 0;
  for (let at = 0; at < json.length; at += 1) {
    const character = json.charCodeAt(at);
    if (character === QUOTE) at = jsonStringEnd(json, at);
    else if (character === ARRAY_END || character === OBJECT_END) levels -= 1;
    else if (character === ARRAY_START || character === OBJECT_START) {
      levels += 1;
      if (levels > levelsMax) return true;
    }
  }
  return false;
}

/** Whether `JSON.stringify` overflowed the stack on a deeply nested value. */
export function isTooDeepToWrite(error: unknown): boolean {
  return error instanceof RangeError && error.message.includes('call stack');
}

/** Returns the index of the closing quote of the JSON string that opens at `start`. */
export function jsonStringEnd(json: string, start: number): number {
  let end = json.indexOf('"', start + 1);
  while (end >= 0 && isEscaped(json, end)) end = json.indexOf('"', end + 1);
  return end < 0 ? json.length : end;
}

function isEscaped(json: string, at: number): boolean {
  let first = at;
  while (json.charCodeAt(first - 1) === BACKSLASH) first -= 1;
  return (at - first) % 2 === 1;
}

/** Parses the JSON data of a znode. Returns undefined if it is malformed. */
export function tryParseJson(data: Uint8Array | null): unknown {
  try {
    return JSON.parse(Buffer.from(data ?? []).toString());
  } catch {
    return undefined;
  }
}

/** Returns the size of a value as JSON in bytes. Undefined counts as null. */
export function measureJson(value: unknown): number {
  return Buffer.byteLength(JSON.stringify(value ?? null));
}

/** Whether a value is an object other than an array. */
export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
