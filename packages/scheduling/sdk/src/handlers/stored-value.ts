import { type Checked, check, type Schema } from './schema.ts';

/** How JSON writes a `Date`. */
const JSON_DATE = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/;

const DATE_ADVICE = 'JSON stores a Date as a string. Accept that form in the schema, for example with z.coerce.date().';

/** Like `check`, for a payload that has passed through JSON, where an omitted one is null and a `Date` is a string. */
export async function checkStored<Input, T>(schema: Schema<Input, T> | undefined, value: unknown): Promise<Checked<T>> {
  const checked = await check(schema, value);
  if (checked.ok || schema === undefined) return checked;
  if (value === null) {
    const omitted = await check(schema, undefined).catch(() => checked);
    return omitted.ok ? omitted : checked;
  }
  const needsDate = await wantsDate(schema, value).catch(() => false);
  return needsDate ? { ok: false, message: `${checked.message}. ${DATE_ADVICE}` } : checked;
}

/** Whether the schema finds fewer faults if the date strings that it has refused are dates. */
async function wantsDate({ '~standard': standard }: Schema<unknown, unknown>, value: unknown): Promise<boolean> {
  const { issues = [] } = await standard.validate(value);
  const root = JSON.parse(JSON.stringify({ value })) as { value: unknown };
  let hasDate = false;
  for (const { path = [] } of issues) {
    const keys = ['value', ...path.map((part) => (typeof part === 'object' ? part.key : part))];
    const last = keys.pop() as PropertyKey;
    const owner = keys.reduce<object>((outer, key) => Object(Reflect.get(outer, key)), root);
    const text: unknown = Reflect.get(owner, last);
    if (typeof text === 'string' && JSON_DATE.test(text)) hasDate = Reflect.set(owner, last, new Date(text));
  }
  return hasDate && ((await standard.validate(root.value)).issues?.length ?? 0) < issues.length;
}
