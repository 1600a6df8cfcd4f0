/*
 * Converts between application values and their stored form, which is ordinary JSON. docs/reference/rules/values.md defines the
 * form, and test/vectors/values.json holds the examples that other languages share. Browsers load this module too.
 */
import { CodedError } from './errors.ts';
import { isRecord, NESTING_MAX } from './json-text.ts';

/** The key that marks an object of the stored form as something other than plain JSON. */
export const TAG = '$reeve';

export interface ValueFacts {
  readonly code: 'invalid_value';
  /** The offending field, such as `payload.items[2].at`. */
  readonly path: string;
}

/** A value cannot be stored, or a stored form is malformed. The message quotes no value. */
export class ValueError extends CodedError<ValueFacts> {}

/** The two edges between Reeve and the code that uses it. Both throw a `ValueError`, whose path starts with `root`. */
export interface ValueCodec {
  readonly encode: (value: unknown, root: string) => unknown;
  readonly decode: (stored: unknown, root: string) => unknown;
}

/** For application code. */
export const APPLICATION_VALUES: ValueCodec = { encode: encodeValue, decode: decodeValue };

/** For a process that passes on what others have encoded: the CLI, the console and the relay. It only validates. */
export const STORED_FORMS: ValueCodec = { encode: requireStoredForm, decode: (stored) => stored };

/**
 * Returns the stored form of a value. Plain JSON is returned as it is, so serialize or copy the result before the
 * application runs again. `root` starts the path in an error, such as `payload`. `undefined` stays `undefined`, which a record stores by omitting the field.
 *
 * @throws ValueError
 */
export function encodeValue(value: unknown, root: string): unknown {
  return value === undefined ? undefined : walk(root, () => encode(value, 0));
}

/** Returns the value of a stored form. Plain JSON is returned as it is. @throws ValueError */
export function decodeValue(stored: unknown, root: string): unknown {
  return walk(root, () => decode(stored, 'read'));
}

/** Describes the first malformed tag of a stored form that comes from outside. */
export function findMalformedTag(stored: unknown, root: string): string | undefined {
  try {
    requireStoredForm(stored, root);
    return undefined;
  } catch (error) {
    if (error instanceof ValueError) return error.message;
    throw error;
  }
}

function requireStoredForm(stored: unknown, root: string): unknown {
  walk(root, () => decode(stored, 'check'));
  return stored;
}

/** Turns the refusal of a walk over a value into an error. */
function walk(root: string, visit: () => unknown): unknown {
  try {
    return visit();
  } catch (error) {
    throw error instanceof Refusal ? error.toError(root) : error;
  }
}

/**
 * Replaces each tag with its plain content, for code that compares or prints values: a `Date` becomes its ISO text, a `Set`
 * an array, and a `Map` with string keys an object. Plain JSON is returned as it is.
 */
export function toPlainJson(stored: unknown): unknown {
  const content = readContent(stored);
  if (typeof content !== 'object' || content === null) return content;
  if (Array.isArray(content)) return convertItems(content, (item) => toPlainJson(item) ?? null, undefined);
  const entries = Object.entries(content);
  const plain = entries.map(([key, field]) => [key, toPlainJson(field)] as const);
  return plain.some(([, field], at) => field !== entries[at]?.[1]) ? Object.fromEntries(plain) : content;
}

/** Like `toPlainJson`, for the outermost level only. The members are still stored forms. */
export function readContent(stored: unknown): unknown {
  if (!isRecord(stored) || stored[TAG] === undefined || stored[TAG] === 'encrypted') return stored;
  const { [TAG]: type, ...fields } = stored;
  if (typeof type !== 'string') return fields;
  const { value } = fields;
  const isKeyed = (type === 'Map' || type === 'object') && isEntries(value);
  return isKeyed && value.every(([key]) => typeof key === 'string') ? Object.fromEntries(value) : value;
}

const PATH_CHARACTERS_MAX = 200;
const TOO_DEEP = `is nested more than ${NESTING_MAX} levels deep.`;

/** Collects its path while the walk unwinds, so that a walk that succeeds tracks none. */
class Refusal {
  readonly #problem: string;
  readonly #steps: { readonly parent: object; readonly text: string }[] = [];

  constructor(problem: string) {
    this.#problem = problem;
  }

  static locate(error: unknown, parent: object, text: string): unknown {
    if (error instanceof Refusal) error.#steps.unshift({ parent, text });
    return error;
  }

  toError(root: string): ValueError {
    const seen = new Set<object>();
    const cycle = this.#steps.findIndex(({ parent }) => seen.has(parent) || !seen.add(parent));
    const steps = cycle >= 0 ? this.#steps.slice(0, cycle) : this.#problem === TOO_DEEP ? [] : this.#steps;
    const whole = root + steps.map(({ text }) => text).join('');
    const path = whole.length > PATH_CHARACTERS_MAX ? `${whole.slice(0, PATH_CHARACTERS_MAX)}…` : whole;
    const problem = cycle >= 0 ? 'is a circular reference, which cannot be stored.' : this.#problem;
    return new ValueError({ code: 'invalid_value', path }, `${path} ${problem}`);
  }
}

type Fields = Record<string, unknown>;
type Convert<State> = (value: unknown, state: State) => unknown;
/** `check` lets an encrypted value pass. */
type Mode = 'read' | 'check';

const TEMPORAL_TYPES = [
  'Instant',
  'ZonedDateTime',
  'PlainDate',
  'PlainDateTime',
  'PlainTime',
  'Duration',
  'PlainYearMonth',
  'PlainMonthDay',
] as const;

/** `depth` counts the levels of the stored form above the value. */
function encode(value: unknown, depth: number): unknown {
  switch (typeof value) {
    case 'string':
    case 'boolean':
      return value;
    case 'number':
      if (Object.is(value, -0)) return tag('number', '-0');
      return Number.isFinite(value) ? value : tag('number', String(value));
    case 'object':
      if (value === null) return value;
      if (depth >= NESTING_MAX) throw new Refusal(TOO_DEEP);
      if (isPlainObject(value)) return encodeFields(value, depth + 1);
      return isPlainArray(value) ? convertItems(value, encode, depth + 1) : encodeInstance(value, depth + 1);
    case 'undefined':
      return { [TAG]: 'undefined' };
    case 'bigint':
      return tag('bigint', String(value));
    default:
      throw new Refusal(`is a ${typeof value}, which cannot be stored.`);
  }
}

function tag(type: string, value: unknown): Fields {
  return { [TAG]: type, value };
}

/** Prototypes are recognized by their shape, because a test runner's sandbox has its own built-in classes. */
function isPlainObject(value: object): value is Fields {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null || Object.getPrototypeOf(prototype) === null;
}

function isPlainArray(value: object): value is readonly unknown[] {
  return Array.isArray(value) && Array.isArray(Object.getPrototypeOf(value));
}

/** Returns `items` itself unless an item changes. */
function convertItems<State>(items: readonly unknown[], convert: Convert<State>, state: State): readonly unknown[] {
  let copy: unknown[] | undefined;
  let index = 0;
  try {
    for (; index < items.length; index += 1) {
      const item = items[index];
      const converted = convert(item, state);
      if (converted === item) continue;
      copy ??= [...items];
      copy[index] = converted;
    }
  } catch (error) {
    throw Refusal.locate(error, items, `[${index}]`);
  }
  return copy ?? items;
}

/** An `undefined` property is listed beside the others, so that a reader of plain JSON finds it absent. */
function encodeFields(fields: Fields, depth: number): Fields {
  if (Object.hasOwn(fields, TAG))
    return tag(
      'object',
      convertEntries(fields, Object.entries(fields), (one) => encode(one, depth + 2)),
    );
  let copy: Fields | undefined;
  let absent: string[] | undefined;
  let key = '';
  try {
    for (key in fields) {
      const field = fields[key];
      if (typeof field === 'string' || !Object.hasOwn(fields, key)) continue;
      const stored = field === undefined ? undefined : encode(field, depth);
      if (stored === field && field !== undefined) continue;
      // Spreading keeps a key `__proto__` as an own property, which the assignment then finds.
      copy ??= { ...fields };
      copy[key] = stored;
      if (field !== undefined) continue;
      delete copy[key];
      absent ??= [];
      absent.push(key);
    }
  } catch (error) {
    throw Refusal.locate(error, fields, toStep(key));
  }
  if (copy !== undefined && absent !== undefined) copy[TAG] = { undefined: absent };
  // `JSON.stringify` would call a `toJSON` that is not enumerable.
  return copy ?? (typeof fields.toJSON === 'function' ? { ...fields } : fields);
}

function toStep(key: string): string {
  return /^[A-Za-z_$][\w$]*$/.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`;
}

type Entry = readonly [key: unknown, value: unknown];

function convertEntries(parent: object, entries: readonly Entry[], convert: (value: unknown) => unknown): Entry[] {
  return entries.map(([key, value], index) => {
    let isKey = true;
    try {
      const convertedKey = convert(key);
      isKey = false;
      return [convertedKey, convert(value)];
    } catch (error) {
      const step = typeof key === 'string' ? toStep(key) : `.${isKey ? 'keys' : 'values'}()[${index}]`;
      throw Refusal.locate(error, parent, step);
    }
  });
}

/** The built-in type and the name of the class must agree, which refuses subclasses and other classes of the same name. */
function encodeInstance(value: object, depth: number): Fields {
  const builtIn = Object.prototype.toString.call(value).slice('[object '.length, -1);
  const name: string = value.constructor?.name || builtIn;
  if (builtIn === 'Uint8Array' && (name === builtIn || name === 'Buffer'))
    return tag(name === 'Buffer' ? name : 'bytes', (value as Uint8Array).toBase64());
  if (builtIn === `Temporal.${name}` && TEMPORAL_TYPES.some((type) => type === name)) return tag(name, String(value));
  if (builtIn === name && name === 'Map')
    return tag(
      name,
      convertEntries(value, [...(value as Map<unknown, unknown>)], (one) => encode(one, depth + 2)),
    );
  if (builtIn === name && name === 'Set') {
    try {
      return tag(name, convertItems([...(value as Set<unknown>)], encode, depth + 1));
    } catch (error) {
      throw Refusal.locate(error, value, '.values()');
    }
  }
  if (builtIn === name && name === 'Date') {
    if (Number.isNaN((value as Date).getTime())) throw new Refusal('is an invalid Date, which cannot be stored.');
    return tag(name, (value as Date).toISOString());
  }
  const advice = name === 'Promise' ? 'Await it first.' : 'Convert it to plain data first.';
  throw new Refusal(`is an instance of ${name}, which cannot be stored. ${advice}`);
}

function decode(stored: unknown, mode: Mode): unknown {
  if (typeof stored !== 'object' || stored === null) return stored;
  if (Array.isArray(stored)) return convertItems(stored, decode, mode);
  const fields = stored as Fields;
  const type = fields[TAG];
  if (type === undefined) return decodeFields(fields, mode);
  return typeof type === 'string' ? decodeTagged(type, fields, mode) : decodeWithAbsent(fields, mode);
}

function decodeFields(fields: Fields, mode: Mode): Fields {
  let copy: Fields | undefined;
  let key = '';
  try {
    for (key in fields) {
      const field = fields[key];
      if (typeof field !== 'object') continue;
      const value = decode(field, mode);
      if (value === field) continue;
      copy ??= { ...fields };
      copy[key] = value;
    }
  } catch (error) {
    throw Refusal.locate(error, fields, toStep(key));
  }
  return copy ?? fields;
}

/** Python lists the `unset` fields of a Pydantic model, which means nothing here. */
function decodeWithAbsent({ [TAG]: note, ...fields }: Fields, mode: Mode): Fields {
  const isList = ([name, keys]: Entry) =>
    (name === 'undefined' || name === 'unset') && Array.isArray(keys) && keys.every((key) => typeof key === 'string');
  if (!isRecord(note) || Object.keys(note).length === 0 || !Object.entries(note).every(isList))
    throw new Refusal(`has a malformed "${TAG}" key. ${ESCAPE_ADVICE}`);
  const keys = (note.undefined ?? []) as readonly string[];
  // A field wins over the list: a person who edits the JSON adds a value, and leaves the list alone.
  const absent = keys.filter((key) => !Object.hasOwn(fields, key));
  return { ...decodeFields(fields, mode), ...Object.fromEntries(absent.map((key) => [key, undefined])) };
}

const ESCAPE_ADVICE = `Write an object that has this key as {"${TAG}":"object","value":[["${TAG}",…]]}.`;

interface Reader {
  /** A valid `value`, for the error message. */
  readonly example: unknown;
  /** Returns undefined, or throws a `RangeError` or `SyntaxError`, if the value is malformed. */
  readonly read: (value: unknown, mode: Mode) => unknown;
}

function fromText(example: string, pattern: RegExp, read: (text: string) => unknown): Reader {
  return { example, read: (value) => (typeof value === 'string' && pattern.test(value) ? read(value) : undefined) };
}

const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;
const DATE = /^((?:\d{4}|[+-]\d{6})-\d\d-(\d\d))T\d\d:\d\d(?::\d\d(?:\.\d{1,3}0*)?)?(?:Z|[+-]\d\d:\d\d)$/;

const TEMPORAL_EXAMPLES: Record<(typeof TEMPORAL_TYPES)[number], string> = {
  Instant: '2027-01-09T12:00:00Z',
  ZonedDateTime: '2027-01-09T13:00:00+01:00[Europe/Berlin]',
  PlainDate: '2027-01-09',
  PlainDateTime: '2027-01-09T12:00:00',
  PlainTime: '12:00:00',
  Duration: 'PT1H30M',
  PlainYearMonth: '2027-01',
  PlainMonthDay: '01-09',
};

const READERS = new Map<string, Reader>([
  ['number', fromText('NaN', /^(?:NaN|-?Infinity|-0)$/, Number)],
  ['bigint', fromText('123', /^-?\d+$/, BigInt)],
  ['Date', fromText('2027-01-09T12:00:00.000Z', DATE, readDate)],
  ['bytes', fromText('aGk=', BASE64, (text) => Uint8Array.fromBase64(text))],
  ['Buffer', fromText('aGk=', BASE64, readBuffer)],
  ['Map', { example: [['key', 'value']], read: readMap }],
  ['Set', { example: [1, 2], read: readSet }],
  ['object', { example: [['key', 'value']], read: readObject }],
  // Only Python writes the next five. A Decimal becomes a string, because a number would lose digits.
  ['float', { example: 2, read: (value) => (typeof value === 'number' ? value : undefined) }],
  ['tuple', { example: [1, 2], read: (value, mode) => (Array.isArray(value) ? decode(value, mode) : undefined) }],
  ['frozenset', { example: [1, 2], read: readSet }],
  ['UUID', fromText('0198a2f4-7c1e-7000-8000-5d2f1c3b4a69', /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i, String)],
  ['Decimal', fromText('19.90', /^[+-]?(?:(?:\d+(?:\.\d*)?|\.\d+)(?:E[+-]?\d+)?|Infinity|s?NaN\d*)$/i, String)],
  ...TEMPORAL_TYPES.map((type): [string, Reader] => [
    type,
    fromText(TEMPORAL_EXAMPLES[type], /./, (text) => {
      if (typeof Temporal === 'undefined')
        throw new Refusal(`is a Temporal.${type}, and this runtime has no Temporal. Load a polyfill.`);
      return Temporal[type].from(text);
    }),
  ]),
]);

function decodeTagged(type: string, fields: Fields, mode: Mode): unknown {
  const size = Object.keys(fields).length;
  if (type === 'undefined') {
    if (size === 1) return undefined;
    throw new Refusal(`is a malformed undefined. Expected {"${TAG}":"undefined"}.`);
  }
  if (type === 'encrypted') {
    const hasSize = size === (typeof fields.check === 'string' ? 4 : 3);
    if (mode === 'check' && hasSize && typeof fields.key === 'string' && typeof fields.value === 'string')
      return fields;
    throw new Refusal(
      mode === 'check' ? 'is a malformed encrypted value.' : 'is encrypted, and has not been decrypted.',
    );
  }
  const reader = READERS.get(type);
  if (reader === undefined)
    throw new Refusal(`has the unknown "${TAG}" type ${JSON.stringify(type.slice(0, 40))}. ${ESCAPE_ADVICE}`);
  try {
    const value = size === 2 ? reader.read(fields.value, mode) : undefined;
    if (value !== undefined) return value;
  } catch (error) {
    if (error instanceof Refusal) throw error;
  }
  throw new Refusal(`is a malformed ${type}. Expected a form like ${JSON.stringify(tag(type, reader.example))}.`);
}

function readDate(text: string): Date | undefined {
  const [, day = '', dayOfMonth] = DATE.exec(text) ?? [];
  const date = new Date(text);
  // `Date` reads 30 February as a day in March.
  const isReal = new Date(`${day}T00:00Z`).getUTCDate() === Number(dayOfMonth);
  return isReal && !Number.isNaN(date.getTime()) ? date : undefined;
}

/** A browser gets a `Uint8Array`. */
function readBuffer(text: string): Uint8Array {
  const bytes = Uint8Array.fromBase64(text);
  return globalThis.Buffer?.from(bytes.buffer) ?? bytes;
}

function isEntries(value: unknown): value is readonly Entry[] {
  return Array.isArray(value) && value.every((entry) => Array.isArray(entry) && entry.length === 2);
}

/** Like the next two, refuses duplicates, of which one would be lost. */
function readMap(value: unknown, mode: Mode): Map<unknown, unknown> | undefined {
  if (!isEntries(value)) return undefined;
  const map = new Map(convertEntries(value, value, (one) => decode(one, mode)));
  return map.size === value.length ? map : undefined;
}

function readSet(value: unknown, mode: Mode): Set<unknown> | undefined {
  if (!Array.isArray(value)) return undefined;
  try {
    const set = new Set(convertItems(value, decode, mode));
    return set.size === value.length ? set : undefined;
  } catch (error) {
    throw Refusal.locate(error, {}, '.values()');
  }
}

function readObject(value: unknown, mode: Mode): Fields | undefined {
  const map = readMap(value, mode);
  return map?.keys().every((key) => typeof key === 'string') ? Object.fromEntries(map) : undefined;
}
