import { decryptEntry } from '@reeve/attempts/values/decrypt-inputs';
import { JournalValues } from '@reeve/attempts/values/journal-values';
import { decryptRecord, type Keys } from '@reeve/sdk-core/encryption';
import type { BlobClient } from '@reeve/task-store';
import { findEntryBlob, findPayloadBlob, withInput } from '@reeve/tasks';
import type { CheckedTask } from './checked-task.ts';

interface ValueSources {
  readonly blobs: BlobClient;
  readonly keys: Keys | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Downloads and decrypts a task's payload and recorded values. @throws BlobError, ReeveError */
export async function loadValues(task: CheckedTask, sources: ValueSources): Promise<CheckedTask> {
  const { blobs, keys, signal = new AbortController().signal } = sources;
  const { taskId, spec, journal } = task;
  const blob = findPayloadBlob(spec.work);
  const work = blob === undefined ? spec.work : withInput(spec.work, await blobs.load(blob, { signal }));
  const hasBlobs = journal?.entries.some(findEntryBlob) === true;
  const entries = hasBlobs ? await new JournalValues(blobs, taskId).load(journal.entries, signal) : journal?.entries;
  const decrypted = entries && (await Promise.all(entries.map((entry) => decryptEntry(keys, entry))));
  return {
    ...task,
    spec: { ...spec, work: await decryptRecord(keys, work, 'throw') },
    journal: journal && decrypted && { ...journal, entries: decrypted },
  };
}
