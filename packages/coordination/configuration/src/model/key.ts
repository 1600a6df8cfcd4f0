import { configError } from '../config-error.ts';

const KEY_LENGTH_MAX = 512;
const NAME = /^(?!\.+$)[A-Za-z0-9._-]+$/;
/** Replaces `/` in znode names. Keys cannot contain it. */
const ZNODE_SEPARATOR = ':';

/** Validates a key or prefix and returns it. @throws ConfigError `key_invalid` */
export function checkKey(key: string): string {
  const names = key.split('/');
  // `__proto__` is unsafe as a property name.
  const isValid = names.every((name) => NAME.test(name) && name !== '__proto__');
  if (key.length > KEY_LENGTH_MAX || !isValid) throw configError({ code: 'key_invalid', key });
  return key;
}

/** Returns the scope of a key: its first segment. Followers keep one watch per scope. */
export function scopeOf(key: string): string {
  const slash = key.indexOf('/');
  return slash === -1 ? key : key.slice(0, slash);
}

export function scopesOf(keys: readonly string[]): readonly string[] {
  return [...new Set(keys.map(scopeOf))];
}

/** Whether `key` equals `tree` or is under it. */
export function isWithin(key: string, tree: string): boolean {
  return key === tree || key.startsWith(`${tree}/`);
}

/** Encodes a key as a znode name. */
export function encodeKey(key: string): string {
  return key.replaceAll('/', ZNODE_SEPARATOR);
}

export function decodeKey(name: string): string {
  return name.replaceAll(ZNODE_SEPARATOR, '/');
}
