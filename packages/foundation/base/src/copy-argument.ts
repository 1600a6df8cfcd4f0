import { NESTING_MAX } from './json-text.ts';

/**
 * Copies the data in an argument, so that the caller may change it while the call is pending.
 * Handlers, schemas, signals and other objects that are not data are kept, and so is the class of each object.
 */
export function copyArgument<T>(value: T): T {
  return typeof value === 'object' && value !== null ? (copyObject(value, new Map(), 0) as T) : value;
}

function copyObject(value: object, copies: Map<object, object>, level: number): unknown {
  // No encoder accepts a deeper value.
  if (level > NESTING_MAX * 2) return value;
  const known = copies.get(value);
  if (known !== undefined) return known;
  const copy = (member: unknown) =>
    typeof member === 'object' && member !== null ? copyObject(member, copies, level + 1) : member;
  // Unlike `instanceof`, the tag also identifies a value from another realm.
  const tag = Object.prototype.toString.call(value).slice('[object '.length, -1);
  const isBuiltIn = value.constructor?.name === tag;
  if (isBuiltIn && tag === 'Date') return new Date(value as Date);
  if (isBuiltIn && tag === 'URL') return new URL(value as URL);
  if (isBuiltIn && tag === 'Map') {
    const map = new Map<unknown, unknown>();
    copies.set(value, map);
    for (const [key, member] of value as typeof map) map.set(copy(key), copy(member));
    return map;
  }
  if (isBuiltIn && tag === 'Set') {
    const set = new Set<unknown>();
    copies.set(value, set);
    for (const member of value as typeof set) set.add(copy(member));
    return set;
  }
  if (ArrayBuffer.isView(value) && tag !== 'DataView') return Uint8Array.prototype.slice.call(value);
  const { run, toJSON, '~standard': standard } = value as Record<string, unknown>;
  if (typeof run === 'function' || standard !== undefined) return value;
  // The state of an object with `toJSON` may be private.
  if ((tag !== 'Object' && !(isBuiltIn && tag === 'Array')) || typeof toJSON === 'function') return value;
  const members = (tag === 'Array' ? [...(value as unknown[])] : { ...value }) as Record<string, unknown>;
  copies.set(value, members);
  for (const key of Object.keys(members)) members[key] = copy(members[key]);
  return tag === 'Array' ? members : Object.setPrototypeOf(members, Object.getPrototypeOf(value));
}
