import { types } from 'node:util';
import { measureJson } from '@reeve/base';
import { cutText, hasTextToken } from '@reeve/tasks/encrypted';

type Fields = Readonly<Record<string, unknown>>;

/** The size of all fields of one error as JSON. */
export const ERROR_FIELDS_BYTES_MAX = 4_096;
const DEPTH_MAX = 5;
const MEMBERS_MAX = 30;
/** The values that one copy visits, at all depths together. */
const VALUES_MAX = 500;
const KEY_MAX = 100;
/** A value with less room than this is left out. */
const VALUE_BYTES_MIN = 16;
const REDACTED = '[redacted]';

/** An `ErrorDetail` holds these. */
const STANDARD_KEYS: ReadonlySet<string> = new Set(['name', 'message', 'stack', 'code']);
/** HTTP clients attach what the application sent, which includes its credentials and its users' data. */
const REQUEST_KEY = /^(_.*|config|options|req|request.?(body.*|headers|options)?)$/i;
const SECRET_NAME =
  'authorization|cookies?|credentials?|passw(?:or)?d|passphrase|pwd|secret|signature|token|jwt|(?:api|access|private|secret|subscription)[-_]?key';
const SECRET_KEY = new RegExp(`(?:${SECRET_NAME}|^auth|^pass)$`, 'i');
const SECRETS_IN_TEXT: readonly RegExp[] = [
  /(\b(?:Bearer|Basic) )(?=[\w+/=.~-]*[\d=_.-]|[\w+/]{20})[\w+/=.~-]{8,}/g,
  /(:\/\/[^\s/:@]*:)[^\s/@]+(?=@)/g,
  new RegExp(`((?:${SECRET_NAME}|[?&]key|[?&]sig)=)[^\\s&;"']+`, 'gi'),
  new RegExp(`((?:${SECRET_NAME})"\\s*:\\s*")(?:[^"\\\\]|\\\\.)+`, 'gi'),
  /()\b(?:[sr]k[-_]|gh[pousr]_|xox[a-z]-|eyJ)[\w.-]{16,}/g,
];

/**
 * Copies the own properties of a thrown error and of its causes, such as the status and body of a response. The copy is
 * bounded JSON without the request and without values that look like credentials. Never throws.
 */
export function copyErrorFields(thrown: unknown): Fields | undefined {
  if (typeof thrown !== 'object' || thrown === null || Array.isArray(thrown)) return undefined;
  try {
    const fields = copyError(thrown, 0, { ancestors: new Set([thrown]), valuesLeft: VALUES_MAX });
    return fields && (shrink(fields, ERROR_FIELDS_BYTES_MAX) as Fields);
  } catch {
    // A proxy may throw at any access.
    return undefined;
  }
}

interface Walk {
  readonly ancestors: Set<unknown>;
  valuesLeft: number;
}

function copyError(error: object, depth: number, walk: Walk): Fields | undefined {
  const own = listProperties(error).filter(([key]) => !STANDARD_KEYS.has(key) && key !== 'cause');
  const cause: unknown = Object.getOwnPropertyDescriptor(error, 'cause')?.value;
  const fields = copyProperties(typeof cause === 'object' ? [...own, ['cause', cause]] : own, depth, walk);
  return Object.keys(fields).length === 0 ? undefined : fields;
}

/** Skips getters, which would run the application's code. */
function listProperties(value: object): [string, unknown][] {
  return Object.keys(value)
    .slice(0, MEMBERS_MAX)
    .map((key) => [key, Object.getOwnPropertyDescriptor(value, key)?.value]);
}

function copyProperties(properties: readonly [string, unknown][], depth: number, walk: Walk): Fields {
  return Object.fromEntries(
    properties.flatMap(([key, value]) => {
      if (value === undefined || REQUEST_KEY.test(key)) return [];
      const copy = SECRET_KEY.test(key) ? REDACTED : copyValue(value, depth + 1, walk);
      return copy === undefined ? [] : [[key.slice(0, KEY_MAX), copy]];
    }),
  );
}

function copyValue(value: unknown, depth: number, walk: Walk): unknown {
  if (typeof value === 'string') return redact(value);
  if (typeof value === 'bigint') return String(value);
  if (typeof value === 'number') return Number.isFinite(value) ? value : String(value);
  if (typeof value === 'boolean' || value === null) return value;
  if (typeof value !== 'object' || depth > DEPTH_MAX || walk.valuesLeft <= 0 || walk.ancestors.has(value))
    return undefined;
  walk.valuesLeft -= 1;
  walk.ancestors.add(value);
  const copy = copyObject(value, depth, walk);
  walk.ancestors.delete(value);
  return copy;
}

/** Instances of other classes are left out: most are sockets, clients or streams. */
function copyObject(value: object, depth: number, walk: Walk): unknown {
  if (Array.isArray(value)) return value.slice(0, MEMBERS_MAX).map((item) => copyValue(item, depth + 1, walk) ?? null);
  if (types.isNativeError(value) || value instanceof Error) return copyError(value, depth, walk);
  if (types.isDate(value)) return value.toJSON();
  if (types.isUint8Array(value)) return redact(Buffer.from(value.subarray(0, 2 * ERROR_FIELDS_BYTES_MAX)).toString());
  const tag = Object.prototype.toString.call(value).slice('[object '.length, -1);
  if (tag === 'URL') return redact(String(value));
  if (tag === 'Headers') return copyProperties([...(value as Headers)].slice(0, MEMBERS_MAX), depth, walk);
  if (tag === 'Response') {
    const { status, url, headers } = value as Response;
    return copyProperties(Object.entries({ status, url, headers }), depth, walk);
  }
  const prototype: unknown = Object.getPrototypeOf(value);
  const isPlain = prototype === null || Object.getPrototypeOf(prototype) === null;
  return isPlain ? copyProperties(listProperties(value), depth, walk) : undefined;
}

/** Reads further than any copy reaches, so that the later cut cannot hide a credential from the patterns. */
function redact(text: string): string {
  const start = text.slice(0, 2 * ERROR_FIELDS_BYTES_MAX);
  return SECRETS_IN_TEXT.reduce((rest, pattern) => rest.replace(pattern, `$1${REDACTED}`), start);
}

/** Cuts a JSON value to `bytesMax`. Small members stay whole, and the large ones share the remaining room. */
function shrink(value: unknown, bytesMax: number): unknown {
  if (measureJson(value) <= bytesMax) return value;
  if (bytesMax < VALUE_BYTES_MIN) return undefined;
  if (typeof value === 'string') return clipJsonText(value, bytesMax);
  if (typeof value !== 'object' || value === null) return undefined;
  const members = Object.entries(value).map(([key, member]) => ({ key, member, bytes: measureJson(member) }));
  let room = bytesMax - '{}'.length;
  for (const [at, one] of members.toSorted((a, b) => a.bytes - b.bytes).entries()) {
    const keyBytes = measureJson(one.key) + ':,'.length;
    one.member = shrink(one.member, Math.floor(room / (members.length - at)) - keyBytes);
    if (one.member !== undefined) room -= keyBytes + measureJson(one.member);
  }
  const kept = members.filter(({ member }) => member !== undefined);
  return Array.isArray(value)
    ? kept.map(({ member }) => member)
    : Object.fromEntries(kept.map(({ key, member }) => [key, member]));
}

/** Cuts a text so that it takes at most `bytesMax` as JSON, which must leave room for the quotes and the ellipsis. */
export function clipJsonText(text: string, bytesMax: number): string {
  // The limit may be exceeded by the first token of an HTTP worker's text, which has only 100 characters.
  if (hasTextToken(text) && measureJson(text) > bytesMax) return `${cutText(text, 1)}…`;
  let clipped = text;
  for (let bytes = measureJson(clipped); bytes > bytesMax; bytes = measureJson(clipped)) {
    const length = Math.floor((clipped.length * bytesMax) / bytes) - 2;
    clipped = `${text.slice(0, Math.max(0, length)).replace(/[\ud800-\udbff]$/, '')}…`;
  }
  return clipped;
}
