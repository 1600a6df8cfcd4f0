import { encodeConfigName } from '../names/config-name.ts';

/** Maximum number of concurrency keys per task. */
export const KEYS_MAX = 4;
/** The format of a concurrency key, for messages. */
export const LIMIT_KEY_RULE =
  'the form family:value, such as customer:42 (family: up to 64 letters, digits, ".", "_" and "-"; value: up to 256 characters)';
/** Keys of this family have a fixed limit of 1. */
const SERIAL = 'serial';
const LIMIT_KEY = /^[A-Za-z0-9._-]{1,64}:[^\p{Cc}\u2028\u2029]{1,256}$/u;

/** The concurrency limit for each key of a family, with overrides for single values. */
export interface FamilyLimit {
  readonly atOnce?: number | undefined;
  readonly of?: Readonly<Record<string, { readonly atOnce?: number | undefined }>> | undefined;
}

/** The per-key concurrency limits, by family. A family without an entry is unlimited. */
export type KeyLimits = ReadonlyMap<string, FamilyLimit>;

/** Whether `text` is a valid concurrency key: `family:value`. */
export function isLimitKey(text: unknown): text is string {
  return typeof text === 'string' && LIMIT_KEY.test(text);
}

/** A valid segment of a config key. */
const SETTING = /^(?!\.+$)(?!__proto__$)[A-Za-z0-9._-]+$/;
const SETTING_LENGTH_MAX = 512;
/** The names that can have a concurrency limit, for messages. */
export const LIMIT_NAME_ADVICE =
  'Use a family such as customer, made of letters, digits, ".", "_" and "-", or a key such as customer:42, whose value has at most 256 characters and 300 bytes. The limit of "serial" keys is always 1.';

/**
 * Returns the config key for the limit of one concurrency key (`customer:42`) or a whole family (`customer`). Returns
 * `undefined` for `serial`, and for names that are invalid or too long for a config key.
 */
export function toLimitSetting(name: string): string | undefined {
  const colon = name.indexOf(':');
  const family = colon < 0 ? name : name.slice(0, colon);
  const value = colon < 0 ? undefined : name.slice(colon + 1);
  if (family === SERIAL || !SETTING.test(family)) return undefined;
  if (value === undefined) return `limits/${family}/atOnce`;
  if (SETTING.test(value)) return `limits/${family}/of/${value}/atOnce`;
  // Encoded values have their own subtree, because below `of` they could not be told from plain ones.
  const setting = `limits/${family}/ofEncoded/${encodeConfigName(value)}/atOnce`;
  return isLimitKey(name) && setting.length <= SETTING_LENGTH_MAX ? setting : undefined;
}

/** Returns a key's concurrency limit, or undefined if it has none. */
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

/** Returns the concurrency limits by family or key. */
export function flattenKeyLimits(families: KeyLimits): ReadonlyMap<string, number> {
  const limits = new Map<string, number>();
  for (const [family, { atOnce, of = {} }] of families) {
    if (atOnce !== undefined) limits.set(family, atOnce);
    for (const [value, own] of Object.entries(of))
      if (own.atOnce !== undefined) limits.set(`${family}:${value}`, own.atOnce);
  }
  return limits;
}
