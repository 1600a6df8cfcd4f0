/* Gives a durable handler its payload. The journal records only that the schema has accepted it, never the output. */

import { parseStablePayload } from '@reeve/attempts/handler/parse-payload';
import type { Journal, LoadedJournal } from '@reeve/attempts/journal/journal';
import { applyAcceptedParts } from '@reeve/attempts/values/refused-payload';
import { copyArgument } from '@reeve/base';
import type { Schema } from '@reeve/sdk-core/handlers';
import { checkPayload } from '@reeve/sdk-core/in-handler';
import type { RecordedPayload } from '@reeve/tasks';
import { PAYLOAD_ENTRY, RUN_END_ENTRY } from '@reeve/tasks/journal';

const REFUSED =
  'The schema refuses the payload of a task that has begun. The task continues with the refused fields as they were submitted.';

export interface PayloadRequest {
  /** The payload as it was submitted. */
  readonly input: unknown;
  readonly schema: Schema | undefined;
  readonly journal: Pick<Journal, 'record' | 'now'>;
  readonly loaded: LoadedJournal;
  /** The number of the attempt, which counts resumptions. */
  readonly attempt: number;
  readonly warn: (message: string) => void;
}

/** @throws AttemptError if the task has not begun and its payload is invalid */
export async function resolvePayload(request: PayloadRequest): Promise<unknown> {
  const { input, schema, journal, loaded, attempt } = request;
  const accepted = loaded.entries.find(({ name }) => name === PAYLOAD_ENTRY);
  if (accepted?.value !== undefined) {
    const { restoreDurablePayload } = await import('@reeve/attempts/values/released-payload');
    return restoreDurablePayload(accepted.value as RecordedPayload, request);
  }
  if (accepted !== undefined) return parseAgain(request);
  // A task that began without a schema needs no entry, which saves a write.
  if (!(loaded.hasSchema ?? schema !== undefined)) return input;
  // A journal without `hasSchema` has no such entry, and a task that has only waited for its children has no other either.
  const hasRun = attempt > 1 || loaded.entries.some(({ name }) => name !== RUN_END_ENTRY);
  const payload = await (loaded.hasSchema === undefined && hasRun
    ? parseAgain(request)
    : parseStablePayload(schema, input));
  const now = journal.now();
  await journal.record({ name: PAYLOAD_ENTRY, kind: 'step', state: 'succeeded', startedAt: now, finishedAt: now });
  return payload;
}

/** A check such as "must be in the future" must not fail a task that has begun, whose steps could then not be undone. */
async function parseAgain({ input, schema, warn }: PayloadRequest): Promise<unknown> {
  if (schema === undefined) return input;
  const checked = await checkPayload(schema, copyArgument(input));
  if (checked.ok) return checked.value;
  warn(REFUSED);
  return applyAcceptedParts(schema, input);
}
