/* Gives each attempt of a plain handler the payload that its schema produced first. The record is part of the checkpoint. */
import type { Schema } from '@reeve/sdk/handlers';
import { checkStored } from '@reeve/sdk/in-handler';
import type { RecordedPayload } from '@reeve/tasks';
import {
  build,
  decodeRecipe,
  describeOutput,
  encodeRecipe,
  FROM_SCHEMA,
  hasNewValues,
  type Recipe,
} from '../durable/payload-recipe.ts';
import { applyAcceptedParts } from '../durable/refused-payload.ts';
import type { RunningAttempt } from './running-attempt.ts';

/** Fits into one record together with the largest inline state. */
const RECORD_LENGTH_MAX = 128 * 1024;
const TOO_LARGE =
  "The schema's changes to the payload are too large to record, so each attempt runs the schema again. Generate no values in it.";

/** @param parse applies the schema, and throws if it refuses the payload */
export async function resolvePlainPayload(
  attempt: RunningAttempt,
  { schema, parse }: { readonly schema: Schema | undefined; readonly parse: () => Promise<unknown> },
): Promise<unknown> {
  const { payload: input, message } = attempt;
  if (schema === undefined) return input;
  if (message.savedPayload !== undefined) return restore(decodeRecipe(message.savedPayload), { schema, input });
  const payload = await parse();
  if (message.retriesLeft === undefined) return payload;
  // Described at once, because the handler may change its payload.
  const recipe = describeOutput(payload, input);
  if (!hasNewValues(recipe, input)) {
    // Most tasks succeed, and need no write. A retry only has to know that the schema has accepted the payload.
    attempt.deferPayloadRecord(() => toRecord(recipe) ?? encodeRecipe(FROM_SCHEMA));
    return payload;
  }
  const record = toRecord(recipe);
  if (record === undefined) attempt.logger.warn(TOO_LARGE);
  await attempt.recordPayload(record ?? encodeRecipe(FROM_SCHEMA));
  return payload;
}

function toRecord(recipe: Recipe): RecordedPayload | undefined {
  const record = encodeRecipe(recipe);
  return (record.deflated?.length ?? 0) <= RECORD_LENGTH_MAX ? record : undefined;
}

async function restore(
  recipe: Recipe,
  { schema, input }: { readonly schema: Schema; readonly input: unknown },
): Promise<unknown> {
  if (recipe !== 0 && recipe[0] === 'opaque') return applyAcceptedParts(schema, input);
  const checked = await checkStored(schema, structuredClone(input)).catch(() => undefined);
  const output = checked?.ok === true ? checked.value : undefined;
  const recorded = build(recipe, { input, output });
  return checked?.ok === true ? merge(recorded, output) : recorded;
}

/** The recorded values in the shape of today's schema. A deployment that fixes a handler may add a field or change its type. */
function merge(recorded: unknown, current: unknown): unknown {
  const type = nameType(current);
  if (type !== nameType(recorded)) return current;
  if (type !== 'Object' && type !== 'Array') return recorded;
  const members = recorded as Record<string, unknown>;
  if (Array.isArray(recorded))
    return recorded.map((item, at) => (at in (current as unknown[]) ? merge(item, (current as unknown[])[at]) : item));
  const entries = Object.entries(current as object);
  return Object.fromEntries(
    entries.map(([key, value]) => [key, Object.hasOwn(members, key) ? merge(members[key], value) : value]),
  );
}

function nameType(value: unknown): string {
  if (typeof value !== 'object' || value === null) return value === null ? 'null' : typeof value;
  return (Object.getPrototypeOf(value) as object | null)?.constructor?.name ?? 'Object';
}
