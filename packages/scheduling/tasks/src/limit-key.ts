/** The most keys that one task names. */
export const KEYS_MAX = 4;
/** What a limit key is made of, for messages. */
export const LIMIT_KEY_RULE =
  'a family and a value, such as customer:42: letters, digits, ".", "_", "-", then ":" and at most 256 characters';
/** Its keys admit one task at a time, without any setting. */
const SERIAL = 'serial';
const LIMIT_KEY = /^[A-Za-z0-9._-]{1,64}:[^\p{Cc}\u2028\u2029]{1,256}$/u;

/** How many tasks with the same key of a family may be assigned at the same time, and exceptions for single values. */
export interface FamilyLimit {
  readonly atOnce?: number | undefined;
  readonly of?: Readonly<Record<string, { readonly atOnce?: number | undefined }>> | undefined;
}

/** The limits of keys, by family. A family without an entry has no limit. */
export type KeyLimits = ReadonlyMap<string, FamilyLimit>;

/** Whether `text` may limit tasks: `family:value`. */
export function isLimitKey(text: unknown): text is string {
  return typeof text === 'string' && LIMIT_KEY.test(text);
}

/** What a name in a key of the configuration may be. */
const SETTING = /^(?!\.+$)(?!__proto__$)[A-Za-z0-9._-]+$/;

/**
 * The key of the configuration that limits tasks with this key, `customer:42`, or with each one of a family, `customer`.
 * `undefined`: there is none, as the value has other characters than names of settings, or the family is limited anyway.
 */
export function toLimitSetting(name: string): string | undefined {
  const colon = name.indexOf(':');
  const family = colon < 0 ? name : name.slice(0, colon);
  const value = colon < 0 ? undefined : name.slice(colon + 1);
  if (family === SERIAL || !SETTING.test(family) || (value !== undefined && !SETTING.test(value))) return undefined;
  return value === undefined ? `limits/${family}/atOnce` : `limits/${family}/of/${value}/atOnce`;
}

/** How many tasks with this key may be assigned at the same time; undefined without a limit. */
export function findKeyLimit(key: string, limits: KeyLimits): number | undefined {
  const colon = key.indexOf(':');
  const family = key.slice(0, colon);
  if (family === SERIAL) return 1;
  const limit = limits.get(family);
  const value = key.slice(colon + 1);
  const exception = limit?.of !== undefined && Object.hasOwn(limit.of, value) ? limit.of[value] : undefined;
  return exception?.atOnce ?? limit?.atOnce;
}

/** Whether tasks with this key run one at a time, in submission order. */
export function isSerialKey(key: string): boolean {
  return key.startsWith(`${SERIAL}:`);
}

export function hasSerialKey({ keys }: { readonly keys?: readonly string[] }): boolean {
  return keys?.some(isSerialKey) === true;
}
