import { TAG, toPlainJson } from '@reeve/base/values';
import { isEncrypted } from '../records/encrypted.ts';
import { ANY_KEY, MASK } from './sensitive-paths.ts';

/** The keys that lead to a sensitive value. Arrays on the way are traversed. No keys mean the whole value. */
export type KeyPath = readonly string[];

/** Where the values of one task are sensitive. */
export interface TaskMasks {
  readonly payload: readonly KeyPath[];
  readonly result: readonly KeyPath[];
  readonly published: readonly KeyPath[];
}

/**
 * Replaces the values at these paths with `MASK`. Returns the same object if it has none of them. Null stays, because it
 * hides nothing.
 */
export function maskValue(value: unknown, paths: readonly KeyPath[]): unknown {
  if (paths.length === 0 || value === null || value === undefined) return value;
  // The paths cannot be found in an encrypted value, and its reader may have the key.
  if (paths.some((path) => path.length === 0) || isEncrypted(value)) return MASK;
  if (typeof value !== 'object') return value;
  if (Array.isArray(value)) {
    const inner = descendToItems(paths);
    const items = value.map((item) => maskValue(item, inner));
    return items.some((item, at) => item !== value[at]) ? items : value;
  }
  if (typeof Reflect.get(value, TAG) === 'string') return maskTagged(value, paths);
  const entries = Object.entries(value);
  const masked = entries.map(
    ([key, member]) => [key, key === TAG ? member : maskValue(member, descend(paths, key))] as const,
  );
  return masked.some(([, member], at) => member !== entries[at]?.[1]) ? Object.fromEntries(masked) : value;
}

/** A `Map` is masked like an object, and a `Set` like an array. The result is still a valid stored form. */
function maskTagged(stored: { readonly [TAG]?: string; readonly value?: unknown }, paths: readonly KeyPath[]): unknown {
  const { [TAG]: type, value: items } = stored;
  if (!Array.isArray(items)) return stored;
  const isKeyed = type === 'Map' || type === 'object';
  const masked = isKeyed ? items.map((entry) => maskEntry(entry, paths)) : (maskValue(items, paths) as unknown[]);
  if (masked.every((item, at) => item === items[at])) return stored;
  // Members that differ only in a masked part would be duplicates.
  const members = isKeyed ? masked.map((entry) => (entry as unknown[])[0]) : masked;
  const hasDuplicates = type !== 'tuple' && new Set(members).size < members.length;
  return hasDuplicates ? MASK : { ...stored, value: masked };
}

function maskEntry(entry: unknown, paths: readonly KeyPath[]): unknown {
  if (!Array.isArray(entry)) return entry;
  const [key, member] = entry as unknown[];
  const name = toPlainJson(key);
  const isNamed = typeof name !== 'object';
  // An entry whose key is an object has no path, so it counts as the items of an array.
  const inner = isNamed ? descend(paths, String(name)) : descendToItems(paths);
  const masked = [isNamed ? key : maskValue(key, inner), maskValue(member, inner)];
  return masked[0] === key && masked[1] === member ? entry : masked;
}

/** Returns the paths as they apply to the member with this key. */
export function descend(paths: readonly KeyPath[], key: string): readonly KeyPath[] {
  return paths.flatMap((path) => {
    if (path.length === 0) return [path];
    return path[0] === key || path[0] === ANY_KEY ? [path.slice(1)] : [];
  });
}

/** Returns the paths as they apply to the items of an array. A `*` may stand for the index or for a key of the item. */
export function descendToItems(paths: readonly KeyPath[]): readonly KeyPath[] {
  return distinct([...paths, ...descend(paths, ANY_KEY)]);
}

export function distinct(paths: readonly KeyPath[]): readonly KeyPath[] {
  return [...new Map(paths.map((path) => [path.join('\0'), path])).values()];
}

/** Whether a value was copied from a masked view. */
export function containsMask(value: unknown): boolean {
  // Iterate, because recursion could overflow the stack on a deeply nested request.
  const pending = [value];
  while (pending.length > 0) {
    const next = pending.pop();
    if (next === MASK) return true;
    if (typeof next === 'object' && next !== null)
      for (const member of Array.isArray(next) ? next : Object.values(next)) pending.push(member);
  }
  return false;
}
