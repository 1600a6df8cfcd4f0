import { copyArgument } from '@reeve/base';
import { APPLICATION_VALUES, encodeValue } from '@reeve/base/values';
import { encodeSignalPayload, quoteValue, ReeveError, requireKnownOptions } from '@reeve/sdk-core/in-handler';
import { findEntryBlob, type JournalEntry } from '@reeve/tasks';
import { isEncrypted } from '@reeve/tasks/encrypted';
import type { RunDurableOptions } from './durable-run-types.ts';
import type { RunHandlerOptions } from './run-handler-types.ts';

type RunOptions = RunHandlerOptions & RunDurableOptions;

const OPTIONS = Object.keys({
  retries: 0,
  timeoutMs: 0,
  signal: 0,
  graceMs: 0,
  attempt: 0,
  saved: 0,
  children: 0,
  worker: 0,
  middleware: 0,
  context: 0,
  signals: 0,
  cancelAfter: 0,
  stopAfter: 0,
  steps: 0,
  crashTest: 0,
} satisfies Record<keyof RunOptions, 0>);

const CONTEXT_FIELDS = Object.keys({
  taskId: 0,
  queue: 0,
  workerId: 0,
  fence: 0,
  schedule: 0,
  shard: 0,
  devices: 0,
  tags: 0,
  submittedAt: 0,
} satisfies Record<keyof NonNullable<RunOptions['context']>, 0>);

/** Checks the names of the options of `runHandler()`, and turns their values into stored forms. @throws ReeveError `invalid_argument` */
export function takeRunOptions(options: RunOptions): RunOptions {
  requireKnownOptions(options, { of: 'runHandler()', known: OPTIONS });
  const { context, signals, saved, steps, crashTest } = options;
  requireKnownOptions(context ?? {}, { of: '"context"', known: CONTEXT_FIELDS });
  if (typeof crashTest === 'object') requireKnownOptions(crashTest, { of: '"crashTest"', known: ['setup', 'verify'] });
  for (const signal of signals ?? [])
    requireKnownOptions(signal, { of: 'a scripted signal', known: ['name', 'payload', 'wait', 'id', 'after'] });
  for (const entry of steps ?? []) requireValue(entry);
  const stored = {
    signals: signals?.map((signal) => ({
      ...signal,
      payload: encodeSignalPayload(APPLICATION_VALUES, signal.payload),
    })),
    saved: encodeValue(saved, 'saved'),
  };
  return { ...options, ...copyArgument({ context, ...stored }) };
}

/** A replay would give the handler `undefined` or ciphertext in place of the value. */
function requireValue(entry: JournalEntry): void {
  const refusal = (problem: string, advice: string) =>
    new ReeveError({ code: 'invalid_argument', advice }, `The value of step ${quoteValue(entry.name)} ${problem}.`);
  if ('archived' in entry)
    throw refusal('is not kept by history', 'Use the steps of a task that is not archived, or of runHandler().');
  if (findEntryBlob(entry) !== undefined)
    throw refusal(
      'is in the blob store',
      'Replace its `valueBlob` with `value`, or `signal.payloadBlob` with `signal.payload`, from reeve.tasks.readValue().',
    );
  if (isEncrypted(entry.value) || isEncrypted(entry.signal?.payload))
    throw refusal('is encrypted', 'Read the steps through a connection that has the key.');
}
