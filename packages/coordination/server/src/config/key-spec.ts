/**
 * Parses and describes the value of a zoo.cfg key. It avoids zod, which would add a quarter to the coordinator's
 * startup time.
 */
export interface KeySpec<T> {
  /** Returns the parsed value, or `undefined` if the text is invalid. */
  read(text: string): T | undefined;
  readonly allowed: string;
  /** Returns a warning about a valid value, if any. */
  remark?(value: T): string | undefined;
}

/** The parsed values of a table of keys. */
export type KeyValues<Keys> = { -readonly [K in keyof Keys]?: Keys[K] extends KeySpec<infer T> ? T : never };

/** A key with a custom parser. */
export function key<T>(read: (text: string) => T | undefined, allowed: string): KeySpec<T> {
  return { read, allowed };
}

export function integer(unit: string, min: number, max = Number.MAX_SAFE_INTEGER): KeySpec<number> {
  const range = max === Number.MAX_SAFE_INTEGER ? `at least ${min}` : `from ${min} to ${max}`;
  return key(
    (text) => (/^[-+]?(\d+|0x[0-9a-fA-F]+)$/.test(text) ? within(Number(text), { min, max }) : undefined),
    `must be an integer${unit === '' ? '' : ` in ${unit}`}, ${range}`,
  );
}

/** One of several words, ignoring case. */
export function oneOf<W extends string>(words: readonly W[], allowed: string): KeySpec<W> {
  return key((text) => words.find((word) => word.toLowerCase() === text.toLowerCase()), allowed);
}

/** A boolean spelled with the given words. */
export function choice(yes: string, no: string): KeySpec<'yes' | 'no'> {
  const { read, allowed } = oneOf([yes, no], `must be ${yes} or ${no}`);
  return key((text) => {
    const word = read(text);
    if (word === undefined) return undefined;
    return word === yes ? 'yes' : 'no';
  }, allowed);
}

/** `true` or `false`. */
export const trueOrFalse = choice('true', 'false');

/** Any non-empty text. */
export function text(allowed: string): KeySpec<string> {
  return key((value) => (value === '' ? undefined : value), allowed);
}

/** A local address. An IPv6 address may be in brackets. */
export const ownAddress: KeySpec<string> = key(
  (value) => value.replace(/^\[(.*)\]$/, '$1') || undefined,
  'must be an address of this machine',
);

/** A comma-separated list. */
export function list(allowed: string): KeySpec<readonly string[]> {
  return key((value) => value.split(',').map((word) => word.trim()), allowed);
}

/** A number from 0 to 1. */
export const fraction: KeySpec<number> = key(
  (value) => (/^(\d+(?:\.\d*)?|\.\d+)$/.test(value) ? within(Number(value), { min: 0, max: 1 }) : undefined),
  'must be a number from 0 to 1',
);

/** Any text, including an empty one. */
export function anything(allowed: string): KeySpec<string> {
  return key((value) => value, allowed);
}

function within(value: number, { min, max }: { readonly min: number; readonly max: number }): number | undefined {
  return value >= min && value <= max ? value : undefined;
}
