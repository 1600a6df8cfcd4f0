import { chunk } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { listFolders, readAll, readBlobRecord, readBlobReferences } from '@reeve/task-store';
import { type BlobReference, buckets, isTaskId, type Layout, type TaskId } from '@reeve/tasks';

const TASKS_PER_PAGE = 200;
const REFERENCE = /"id":"([0-9a-f]{12}\/[0-9a-f-]{36}\.[0-9a-f]{16})","bytes":(\d{1,8}),"sha256":"([0-9a-f]{64})"/g;

/** Lists the blobs that the tasks of a namespace refer to. One may appear more than once. */
export async function* listSnapshotBlobs(
  snapshot: Coordination,
  layout: Layout,
): AsyncIterable<readonly BlobReference[]> {
  if ((await readBlobRecord(snapshot, layout))?.mayHaveBlobs !== true) return;
  for (const bucket of buckets) {
    const [names = []] = await listFolders(snapshot, [`${layout.tasks}/${bucket}`]);
    for (const taskIds of chunk(names.filter(isTaskId), TASKS_PER_PAGE)) {
      const page: BlobReference[] = [];
      for (const [taskId, blobs] of await readBlobReferences(snapshot, layout, taskIds))
        for (const blob of blobs === 'unreadable' ? await searchRecords(snapshot, layout, taskId) : blobs)
          page.push(blob);
      yield page;
    }
  }
}

/** Finds the blobs of a task whose records cannot be decoded, by searching their text for references. */
async function searchRecords(
  snapshot: Coordination,
  layout: Layout,
  taskId: TaskId,
): Promise<readonly BlobReference[]> {
  const folders = [layout.signalsOf(taskId), layout.stepsOf(taskId)];
  const children = (await listFolders(snapshot, folders)).flatMap((names = [], at) =>
    names.map((name) => `${folders[at]}/${name}`),
  );
  const own = [layout.request(taskId), layout.task(taskId), layout.status(taskId), layout.checkpoint(taskId)];
  return (await readAll(snapshot, [...own, ...children]))
    .flatMap((result) => ('data' in result ? [...String(result.data).matchAll(REFERENCE)] : []))
    .map(([, id = '', bytes, sha256 = '']) => ({ id, bytes: Number(bytes), sha256, preview: '' }));
}
