import type { Coordination } from '@reeve/client';
import {
  type BlobReference,
  decodeFamilyRequest,
  findEntryBlob,
  findPayloadBlob,
  hasNestedReceivers,
  type Layout,
  listOwnTasks,
  RecordError,
  type TaskId,
} from '@reeve/tasks';
import { type FamilyTask, readFamilyOutlines } from '../families/family-task.ts';
import { readStoredRecord } from '../families/record-pages.ts';
import { readJournal } from '../journals/read-journal.ts';
import { readOutlines } from '../reads/read-pages.ts';
import { toRecordResult, toSpecResult, toZnode, unwrapRecord } from '../reads/read-records.ts';
import type { Target } from '../target.ts';
import { SignalStore } from '../waits/signal-store.ts';

/** Returns all references of each task that is in the tree. `unreadable`: the task may refer to any blob. */
export async function readBlobReferences(
  client: Coordination,
  layout: Layout,
  taskIds: readonly TaskId[],
): Promise<ReadonlyMap<TaskId, readonly BlobReference[] | 'unreadable'>> {
  const paths = taskIds.flatMap((id) => [
    // The payload of a restart moves from the request into the spec.
    layout.request(id),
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
    const [stored, task, status, checkpoint, ...folders] = results.slice(6 * at, 6 * at + 6);
    const request = decodeFamilyRequest(toZnode(stored)?.data ?? null);
    try {
      const spec = unwrapRecord(toSpecResult(task));
      if (spec === undefined) continue;
      const isDurable = folders.some((folder) => folder.ok || folder.code !== 'no_node');
      const journals = isDurable ? await readJournalReferences({ client, layout }, { taskId, spec }) : [];
      const references = [
        request?.do === 'restart' ? request.payloadBlob : undefined,
        findPayloadBlob(spec.work),
        unwrapRecord(toRecordResult('status', status))?.resultBlob,
        unwrapRecord(toRecordResult('checkpoint', checkpoint))?.stateBlob,
      ].filter((blob) => blob !== undefined);
      found.set(taskId, journals === 'unreadable' ? journals : [...references, ...journals]);
    } catch (error) {
      if (!(error instanceof RecordError)) throw error;
      found.set(taskId, 'unreadable');
    }
  }
  return found;
}

/**
 * Reads the references of a task's signals and journal. A signal to a workflow can end up with a nested one, so those count too.
 * Each place is read before the places to which a signal moves from there.
 */
async function readJournalReferences(
  target: Target,
  root: Pick<FamilyTask, 'taskId' | 'spec'>,
): Promise<readonly BlobReference[] | 'unreadable'> {
  const { client, layout } = target;
  const references: (BlobReference | undefined)[] = [];
  const holders = new Map([[root.taskId, root]]);
  for (const holder of holders.values()) {
    const { taskId } = holder;
    const signals = await new SignalStore(client, layout).readPending(taskId);
    if (signals.some(({ record }) => record === undefined)) return 'unreadable';
    const journal = await readJournal(client, { layout, taskId });
    references.push(
      ...signals.map(({ record }) => record?.payloadBlob),
      ...(journal?.entries ?? []).map(findEntryBlob),
    );
    // The outline of a large nested workflow lacks its definition.
    if (holder === root && !hasNestedReceivers(root.spec.work)) break;
    const stored = await readStoredRecord(target, holder);
    if (stored === undefined && holder === root) return 'unreadable';
    for (const child of await readFamilyOutlines(target, listOwnTasks(stored?.entries ?? [])))
      if (child.kind === 'workflow' && !holders.has(child.taskId)) holders.set(child.taskId, child);
  }
  return references.filter((blob) => blob !== undefined);
}
