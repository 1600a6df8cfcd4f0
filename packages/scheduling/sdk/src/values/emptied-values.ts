/* Finds the values whose content JSON drops, such as a `Map`. That is a warning. */
import { emitWarning } from '../options/emit-warning.ts';
import { quoteValue } from '../submit/argument-checks.ts';

/** Bounds the search, which also ends it in a value that contains itself. */
const OBJECTS_MAX = 10_000;
const LEVELS_MAX = 50;

/** Bounds the memory of a process that passes ever new names. */
const WARNINGS_MAX = 1_000;
const PATH_CHARACTERS_MAX = 200;
const GETTERS_MAX = 5;

const BINARY_FIX = 'Pass its bytes as Base64 text, or store them elsewhere and pass the address.';
const ERROR_FIX = 'Pass the fields that you need, such as { message: error.message }.';
const FIELDS_FIX = 'Copy the fields that you need into a plain object, or give the class a toJSON() method.';
const ENTRIES_FIX = 'Convert it with Object.fromEntries(value) or [...value].';

const FIXES: ReadonlyMap<string, string> = new Map([
  ...['Map', 'Headers', 'URLSearchParams', 'FormData'].map((type) => [type, ENTRIES_FIX] as const),
  ...['File', 'Blob', 'ArrayBuffer', 'SharedArrayBuffer'].map((type) => [type, BINARY_FIX] as const),
  ['Set', 'Convert it with [...value].'],
  ['Error', ERROR_FIX],
  ['DOMException', ERROR_FIX],
  ['RegExp', 'Pass its source and flags.'],
  ['Promise', 'Await it first.'],
  ['Response', 'Read its body first, as in await response.json().'],
]);

/** JSON writes the primitive inside these. */
const BOXES: ReadonlySet<string> = new Set(['String', 'Number', 'Boolean']);

/** A part of a value that does not survive JSON. */
interface Emptied {
  /** The keys that lead to it, innermost first. */
  readonly keys: (string | number)[];
  readonly type: string;
  /** What JSON drops. Default: its content. */
  readonly lost?: string;
  readonly fix: string;
}

/** What a class and its base classes declare. */
interface ClassMembers {
  readonly getters: readonly string[];
  readonly hasMethods: boolean;
}

/** The value in a warning. */
export interface ValueSubject {
  readonly what: 'payload' | 'result' | 'step result' | 'state';
  readonly of: 'handler' | 'signal';
  readonly name: string;
  /** The start of the path. Default: `what`. */
  readonly root?: string | undefined;
}

const warned = new Set<string>();
const classes = new WeakMap<object, ClassMembers>();
let objectsLeft = 0;

/** Describes the first part of a value that JSON empties, with its path and the fix. */
export function describeEmptied(value: unknown, root: string): string | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  objectsLeft = OBJECTS_MAX;
  try {
    const found = find(value, LEVELS_MAX);
    if (found === undefined) return undefined;
    const path = (root + found.keys.reverse().map(formatKey).join('')).slice(0, PATH_CHARACTERS_MAX);
    return `${path} is an instance of ${found.type}, whose ${found.lost ?? 'content'} JSON does not keep. ${found.fix}`;
  } catch {
    // A getter has thrown. Encoding the value reports that.
    return undefined;
  }
}

/** Emits a process warning, once for each subject. Returns its text if it has done so. */
export function warnIfEmptied(value: unknown, { what, of, name, root = what }: ValueSubject): string | undefined {
  const problem = describeEmptied(value, root);
  if (problem === undefined) return undefined;
  const subject = `the ${what} of ${of} ${quoteValue(name)}`;
  if (warned.has(subject) || warned.size === WARNINGS_MAX) return undefined;
  warned.add(subject);
  const message = `Data is lost in ${subject}: ${problem}`;
  emitWarning(message, 'REEVE_VALUE_EMPTIED');
  return message;
}

/** Allocates nothing for plain objects and arrays, because it runs for every payload and result. */
function find(value: object, levels: number): Emptied | undefined {
  objectsLeft -= 1;
  if (levels === 0 || typeof (value as { toJSON?: unknown }).toJSON === 'function') return undefined;
  if (Array.isArray(value)) {
    for (let index = 0; index < value.length && objectsLeft > 0; index += 1) {
      const found = findInMember(value[index], index, levels);
      if (found !== undefined) return found;
    }
    return undefined;
  }
  const own = Object.getPrototypeOf(value) === Object.prototype ? undefined : classify(value);
  if (own !== undefined) return own;
  for (const key in value) {
    if (objectsLeft <= 0) break;
    const found = findInMember((value as Record<string, unknown>)[key], key, levels);
    if (found !== undefined) return found;
  }
  return undefined;
}

function findInMember(member: unknown, key: string | number, levels: number): Emptied | undefined {
  if (typeof member !== 'object' || member === null) return undefined;
  const found = find(member, levels - 1);
  found?.keys.push(key);
  return found;
}

/** Uses the tag, which unlike `instanceof` also works for a value from another realm. */
function classify(value: object): Emptied | undefined {
  const type = Object.prototype.toString.call(value).slice('[object '.length, -1).slice(0, PATH_CHARACTERS_MAX);
  if (BOXES.has(type)) return undefined;
  if (type === 'Object') return classifyInstance(value);
  const fix = ArrayBuffer.isView(value) ? BINARY_FIX : FIXES.get(type);
  if (fix === undefined && Object.keys(value).length > 0) return classifyInstance(value);
  return { keys: [], type, fix: fix ?? 'Convert it to plain objects, arrays, strings and numbers.' };
}

/** JSON writes only own properties. It drops the getters of a class, and all of an instance whose state is private. */
function classifyInstance(value: object): Emptied | undefined {
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (prototype === null) return undefined;
  const { getters, hasMethods } = readMembers(prototype);
  if (getters.length === 0 && !hasMethods) return undefined;
  const lost = getters.filter((name) => !Object.prototype.propertyIsEnumerable.call(value, name));
  if (lost.length === 0 && Object.keys(value).length > 0) return undefined;
  const type = String(prototype.constructor?.name || 'a class').slice(0, PATH_CHARACTERS_MAX);
  if (lost.length === 0) return { keys: [], type, fix: FIELDS_FIX };
  const names = lost.slice(0, GETTERS_MAX).map(quoteValue).join(', ') + (lost.length > GETTERS_MAX ? ' and more' : '');
  return { keys: [], type, lost: `getters (${names})`, fix: FIELDS_FIX };
}

/** Calls no getter. It skips the last prototype of the chain, which is the `Object.prototype` of some realm. */
function readMembers(prototype: object): ClassMembers {
  const known = classes.get(prototype);
  if (known !== undefined) return known;
  const base = Object.getPrototypeOf(prototype) as object | null;
  const inherited = base === null ? undefined : readMembers(base);
  const own = base === null ? [] : Object.entries<PropertyDescriptor>(Object.getOwnPropertyDescriptors(prototype));
  const members = {
    getters: [...new Set([...own.flatMap(([name, { get }]) => (get ? name : [])), ...(inherited?.getters ?? [])])],
    hasMethods:
      inherited?.hasMethods === true ||
      own.some(([name, { value }]) => name !== 'constructor' && typeof value === 'function'),
  };
  classes.set(prototype, members);
  return members;
}

function formatKey(key: string | number): string {
  return typeof key === 'string' && /^[A-Za-z_$][\w$]*$/.test(key) ? `.${key}` : `[${quoteValue(key)}]`;
}
