/* Gives a durable handler the payload with which its task began, whatever its schema would make of it today. */
import type { Schema } from '@reeve/sdk/handlers';
import { checkStored } from '@reeve/sdk/in-handler';
import type { RecordedPayload } from '@reeve/tasks';
import { PAYLOAD_ENTRY, RUN_END_ENTRY } from '@reeve/tasks/journal';
import type { Journal, LoadedJournal } from './journal.ts';
import { MisuseError } from './misuse-error.ts';
import {
  build,
  decodeRecipe,
  describeOutput,
  encodeRecipe,
  FROM_SCHEMA,
  needsSchema,
  type Recipe,
} from './payload-recipe.ts';
import { applyAcceptedParts } from './refused-payload.ts';

const REFUSED = 'The schema refuses the payload of a task that has begun. The task continues with the recorded data.';
const PARTLY_REFUSED =
  'The schema refuses the payload of a task that has begun. The task continues with the refused fields as they were submitted.';
const TOO_LARGE =
  "The schema's changes to the payload are too large to record, so each replay runs the schema again. Generate no values in it, or enable the blob store.";

export interface PayloadRequest {
  /** The payload as it was submitted. */
  readonly input: unknown;
  readonly schema: Schema | undefined;
  /** Applies the schema to `input`. @throws AttemptError `payload_invalid` */
  readonly parse: () => Promise<unknown>;
  readonly journal: Pick<Journal, 'record' | 'now'>;
  readonly loaded: LoadedJournal;
  /** The number of the attempt, which counts resumptions. */
  readonly attempt: number;
  readonly warn: (message: string) => void;
}

/** Validates the payload of a task that has not begun, and records the result. @throws AttemptError */
export async function resolvePayload(request: PayloadRequest): Promise<unknown> {
  const { input, schema, loaded, attempt } = request;
  const recorded = loaded.entries.find(({ name }) => name === PAYLOAD_ENTRY);
  if (recorded !== undefined) return restore(decodeRecipe(recorded.value as RecordedPayload), request);
  // A task that began without a schema needs no entry, which saves a write.
  if (!(loaded.hasSchema ?? schema !== undefined)) return input;
  // A journal without `hasSchema` has no payload, and a task that has only waited for its children has no entry either.
  const hasRun = attempt > 1 || loaded.entries.some(({ name }) => name !== RUN_END_ENTRY);
  const hasBegun = loaded.hasSchema === undefined && hasRun;
  // A schema may change its input in place.
  const original = copy(input);
  const payload = await (hasBegun ? reconstruct(request) : request.parse());
  await record(describeOutput(payload, original), request).catch((error: unknown) => {
    if (!(error instanceof MisuseError)) throw error;
    request.warn(TOO_LARGE);
    return record(FROM_SCHEMA, request);
  });
  return payload;
}

async function reconstruct({ input, schema, warn }: PayloadRequest): Promise<unknown> {
  if (schema === undefined) return input;
  const checked = await checkStored(schema, copy(input)).catch(() => undefined);
  if (checked?.ok === true) return checked.value;
  warn(PARTLY_REFUSED);
  return applyAcceptedParts(schema, input);
}

async function restore(recipe: Recipe, { input, schema, warn }: PayloadRequest): Promise<unknown> {
  if (!needsSchema(recipe)) return build(recipe, { input, output: undefined });
  const checked = schema && (await checkStored(schema, copy(input)).catch(() => undefined));
  if (schema !== undefined && checked?.ok !== true) warn(REFUSED);
  return build(recipe, { input, output: checked?.ok === true ? checked.value : undefined });
}

function record(recipe: Recipe, { journal }: PayloadRequest): Promise<void> {
  const now = journal.now();
  return journal.record({
    name: PAYLOAD_ENTRY,
    kind: 'step',
    state: 'succeeded',
    value: encodeRecipe(recipe),
    startedAt: now,
    finishedAt: now,
  });
}

function copy(input: unknown): unknown {
  return input === undefined ? undefined : JSON.parse(JSON.stringify(input));
}
