import { type Checked, check, type Schema } from './schema.ts';

/** Like `check`, for a payload, which is null if it was omitted. */
export async function checkPayload<Input, T>(
  schema: Schema<Input, T> | undefined,
  value: unknown,
): Promise<Checked<T>> {
  const checked = await check(schema, value);
  if (checked.ok || value !== null) return checked;
  const omitted = await check(schema, undefined).catch(() => checked);
  return omitted.ok ? omitted : checked;
}

/** Ends the error about a schema whose output would have to be stored. */
export const NEVER_STORED =
  'Reeve never stores what a schema has decoded, so this schema may only check and remove fields.';

interface NewPart {
  readonly path: string;
  /** Whether the source has no value there. */
  readonly isAdded: boolean;
}

/** Yields each part of `value` that `source` lacks or has otherwise. Functions and undefined do not count. */
export function* listNewParts(value: unknown, source: unknown, root: string): Generator<NewPart> {
  const seen = new Set<object>();
  const pending: [value: unknown, source: unknown, path: string][] = [[value, source, root]];
  // The loop also visits the parts that it appends.
  for (const [one, other, path] of pending) {
    if (Object.is(one, other) || one === undefined || typeof one === 'function') continue;
    if (!isObject(one) || !isObject(other) || toType(one) !== toType(other))
      yield { path, isAdded: (other ?? null) === null };
    else if (seen.has(one)) continue;
    else if (ArrayBuffer.isView(one) || !['Object', 'Array', 'Map', 'Set'].includes(toType(one))) {
      if (toText(one) !== toText(other)) yield { path, isAdded: false };
    } else if (toType(one) === 'Object') {
      seen.add(one);
      for (const [key, field] of Object.entries(one)) pending.push([field, Reflect.get(other, key), `${path}.${key}`]);
    } else {
      seen.add(one);
      const items = [...(other as unknown[])];
      for (const [at, item] of [...(one as unknown[])].entries()) pending.push([item, items[at], `${path}[${at}]`]);
    }
  }
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

function toType(value: object): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1);
}

function toText(value: object): string {
  return toType(value) === 'Date' || ArrayBuffer.isView(value) ? JSON.stringify(value) : String(value);
}
