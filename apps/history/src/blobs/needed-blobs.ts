import { chunk } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { listFolders, readBlobReferences } from '@reeve/task-store';
import { buckets, isTaskId, Layout, namespaceRoot } from '@reeve/tasks';
import type { BlobEntry } from './blob-fate.ts';

const BUCKETS_PER_PAGE = 16;
const TASKS_PER_PAGE = 200;

/** A blob that the store should have. */
export type NeededBlob = Pick<BlobEntry, 'namespace' | 'taskId' | 'id' | 'bytes'>;

export function toBlobKey({ namespace, id }: Pick<NeededBlob, 'namespace' | 'id'>): string {
  return `${namespace}/${id}`;
}

/** Lists the blobs that the tasks in a namespace's tree refer to. It reads every task, and a page may be empty. */
export async function* listLiveBlobs(
  { client, root }: { readonly client: Coordination; readonly root: string },
  namespace: string,
): AsyncIterable<readonly NeededBlob[]> {
  const layout = new Layout(namespaceRoot({ root, namespace }));
  for (const some of chunk(buckets, BUCKETS_PER_PAGE)) {
    const folders = some.map((bucket) => `${layout.tasks}/${bucket}`);
    const names = (await listFolders(client, folders)).flatMap((found) => found ?? []);
    for (const taskIds of chunk(names.filter(isTaskId), TASKS_PER_PAGE)) {
      yield [...(await readBlobReferences(client, layout, taskIds))].flatMap(([taskId, blobs]) =>
        // Skip blobs that belong to another task: a workflow's references include the signals of its nested workflows.
        blobs === 'unreadable'
          ? []
          : blobs.filter(({ id }) => id.includes(taskId)).map(({ id, bytes }) => ({ namespace, taskId, id, bytes })),
      );
    }
  }
}
