import { NESTING_MAX } from './json-text.ts';

/**
 * Copies the data in an argument, so that the caller may change it while the call is pending. The copy has the same JSON.
 * Handlers, schemas, signals and other objects that are not data are kept.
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
  if (tag === 'Date') return new Date(value as Date);
  if (tag === 'URL') return new URL(value as URL);
  if (ArrayBuffer.isView(value) && tag !== 'DataView') return Uint8Array.prototype.slice.call(value);
  const { run, toJSON, '~standard': standard } = value as Record<string, unknown>;
  if (typeof run === 'function' || standard !== undefined) return value;
  if (tag !== 'Object' && tag !== 'Array') return value;
  // Its state may be private.
  if (typeof toJSON === 'function') {
    const json: unknown = toJSON.call(value);
    if (json !== value) return copy(json);
  }
  const members = (tag === 'Array' ? [...(value as unknown[])] : { ...value }) as Record<string, unknown>;
  copies.set(value, members);
  for (const key of Object.keys(members)) members[key] = copy(members[key]);
  return tag === 'Array' ? members : Object.setPrototypeOf(members, Object.getPrototypeOf(value));
}
