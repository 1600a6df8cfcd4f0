import type { Coordination } from '@reeve/client';
import {
  type BlobReference,
  decodeCheckpoint,
  decodeStatus,
  findEntryBlob,
  findPayloadBlob,
  hasNestedReceivers,
  type Layout,
  RecordError,
  type TaskId,
} from '@reeve/tasks';
import { readJournal } from '../read-journal.ts';
import { readOutlines } from '../read-pages.ts';
import { toRecordResult, toSpecResult, unwrapRecord } from '../read-records.ts';
import { SignalStore } from '../signal-store.ts';

/** Returns all references of each task that is in the tree. `unreadable`: the task may refer to any blob. */
export async function readBlobReferences(
  client: Coordination,
  layout: Layout,
  taskIds: readonly TaskId[],
): Promise<ReadonlyMap<TaskId, readonly BlobReference[] | 'unreadable'>> {
  const paths = taskIds.flatMap((id) => [
    layout.task(id),
    layout.status(id),
    layout.checkpoint(id),
    layout.signalsOf(id),
    layout.stepsOf(id),
  ]);
  await client.sync(layout.root);
  const results = await readOutlines(client, paths);
  const found = new Map<TaskId, readonly BlobReference[] | 'unreadable'>();
  for (const [at, taskId] of taskIds.entries()) {
    const [task, status, checkpoint, ...folders] = results.slice(5 * at, 5 * at + 5);
    try {
      const spec = unwrapRecord(toSpecResult(task));
      if (spec === undefined) continue;
      const isDurable = folders.some((folder) => folder.ok || folder.code !== 'no_node');
      if (isDurable && hasNestedReceivers(spec.work)) {
        // The journals of its nested workflows may hold the signals that were sent to it.
        found.set(taskId, 'unreadable');
        continue;
      }
      // Signals first, because a reference moves from there into the journal.
      const signals = isDurable ? await new SignalStore(client, layout).readPending(taskId) : [];
      const journal = isDurable ? await readJournal(client, { layout, taskId }) : undefined;
      const references = [
        findPayloadBlob(spec.work),
        unwrapRecord(toRecordResult('status', status, decodeStatus))?.resultBlob,
        unwrapRecord(toRecordResult('checkpoint', checkpoint, decodeCheckpoint))?.stateBlob,
        ...signals.map(({ record }) => record?.payloadBlob),
        ...(journal?.entries ?? []).map(findEntryBlob),
      ].filter((blob) => blob !== undefined);
      found.set(taskId, signals.some(({ record }) => record === undefined) ? 'unreadable' : references);
    } catch (error) {
      if (!(error instanceof RecordError)) throw error;
      found.set(taskId, 'unreadable');
    }
  }
  return found;
}
