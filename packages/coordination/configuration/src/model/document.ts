import { isObject, type JsonObject, type JsonValue } from './json.ts';
import { isWithin } from './key.ts';

/**
 * Returns the value of the key `path`, or a nested object of all keys under it, or `undefined` if nothing matches. An
 * empty path matches all keys.
 */
export function documentAt(values: Iterable<readonly [string, JsonValue]>, path: string): JsonValue | undefined {
  const root: Mutable = {};
  let found = false;
  for (const [key, value] of values) {
    if (key === path) return value;
    if (path !== '' && !isWithin(key, path)) continue;
    found = true;
    setNested(root, path === '' ? key : key.slice(path.length + 1), value);
  }
  return found ? (root as JsonObject) : undefined;
}

/** Flattens a nested document into key-value pairs under `path`. */
export function keysOf(document: JsonValue, path: string): readonly (readonly [string, JsonValue])[] {
  if (!isObject(document)) return [[path, document]];
  return Object.entries(document).flatMap(([name, value]) => keysOf(value, path === '' ? name : `${path}/${name}`));
}

type Mutable = { [name: string]: JsonValue | Mutable };

function setNested(root: Mutable, key: string, value: JsonValue): void {
  const names = key.split('/');
  const last = names.pop() as string;
  let at = root;
  for (const name of names) {
    // Check own properties only: a key segment may be named `constructor`.
    if (!Object.hasOwn(at, name)) at[name] = {};
    at = at[name] as Mutable;
  }
  at[last] = value;
}
