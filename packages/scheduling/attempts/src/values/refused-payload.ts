import { copyArgument } from '@reeve/base';
import type { Schema } from '@reeve/sdk-core/handlers';
import { checkPayload } from '@reeve/sdk-core/in-handler';

/** Standard Schema has no access to the parts of a schema. These are the members that Zod and Valibot have for it. */
interface Parts {
  readonly shape?: Readonly<Record<string, Schema>>;
  readonly entries?: Readonly<Record<string, Schema>>;
  readonly def?: { readonly checks?: readonly unknown[] };
  readonly clone?: (definition: object) => Schema;
}

/**
 * Applies as much of a schema as still accepts the input, for a task that has begun. If one
 * field now fails, such as a date that must be in the future, it stays as submitted, and the others still get their
 * defaults and conversions.
 */
export async function applyAcceptedParts(schema: Schema, input: unknown): Promise<unknown> {
  const { shape, entries, def, clone } = schema as Parts;
  const check = (part: Schema) => checkPayload(part, copyArgument(input)).catch(() => undefined);
  const checked = await check(schema);
  if (checked?.ok === true) return checked.value;
  const fields = Object.entries(shape ?? entries ?? {}).filter(([, field]) => field?.['~standard'] !== undefined);
  if (fields.length === 0 || typeof input !== 'object' || input === null || Array.isArray(input)) {
    const unchecked = def?.checks && clone && (await check(clone.call(schema, { ...def, checks: [] })));
    return unchecked?.ok === true ? unchecked.value : input;
  }
  const output: Record<string, unknown> = { ...input };
  for (const [key, field] of fields) {
    const value = await applyAcceptedParts(field, output[key]);
    if (value !== undefined) output[key] = value;
  }
  return output;
}
