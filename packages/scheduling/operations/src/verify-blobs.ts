import { chunk, eachLimited, ignoreCodes, messageOf } from '@reeve/base';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import { getSession, type ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { LargeValues } from '@reeve/sdk-core/values/large-values';
import type { ArchivedRun } from '@reeve/task-index';
import { listFolders, readBlobReferences } from '@reeve/task-store';
import { type BlobReference, buckets, findPayloadBlob, isTaskId, type TaskId } from '@reeve/tasks';

const TASKS_PER_PAGE = 200;
const BUCKETS_PER_LISTING = 16;
const TASKS_IN_FLIGHT = 8;
const PROBLEMS_MAX = 1_000;

interface BlobReport {
  blobs: number;
  bytes: number;
  failed: number;
  /** The first of the failures. */
  readonly problems: { readonly taskId: TaskId; readonly message: string }[];
}

interface VerifyOptions extends CallOptions {
  /** Called after each task, whether or not it has blobs. */
  readonly onTask?: () => void;
}

type Page = ReadonlyMap<TaskId, readonly BlobReference[] | 'unreadable'>;

/** Downloads every blob that the tree or history refers to, as a worker would. */
export async function verifyBlobs(reeve: object, { onTask, ...options }: VerifyOptions): Promise<BlobReport> {
  const session = getSession(reeve);
  const report: BlobReport = { blobs: 0, bytes: 0, failed: 0, problems: [] };
  const fail = (taskId: TaskId, message: string) => {
    if (++report.failed <= PROBLEMS_MAX) report.problems.push({ taskId, message });
  };
  /** The blobs of the tree, many of which history has too. */
  const seen = new Set<string>();
  // The tree first, because tasks move from there into history.
  for (const list of [listLive, listArchived]) {
    for await (const page of list(session, options)) {
      await eachLimited(page, TASKS_IN_FLIGHT, async ([taskId, blobs]) => {
        if (blobs === 'unreadable') fail(taskId, 'Its records cannot be read.');
        for (const blob of blobs === 'unreadable' ? [] : blobs.filter(({ id }) => !seen.has(id))) {
          if (list === listLive) seen.add(blob.id);
          report.blobs += 1;
          report.bytes += blob.bytes;
          await LargeValues.of(session)
            .load(blob, options)
            .catch((error: unknown) => ignoreCodes('blob_missing')(error) ?? fail(taskId, messageOf(error)));
        }
        onTask?.();
      });
    }
  }
  return report;
}

async function* listLive({ connection, layout }: ReeveSession, options: CallOptions): AsyncIterable<Page> {
  // One bucket has too few tasks to fill a page, or to keep several downloads in flight.
  for (const some of chunk(buckets, BUCKETS_PER_LISTING)) {
    const folders = some.map((bucket) => `${layout.tasks}/${bucket}`);
    const listed = await connection.run((client, request) => listFolders(client, folders, request), options);
    for (const taskIds of chunk(
      listed.flatMap((names = []) => names.filter(isTaskId)),
      TASKS_PER_PAGE,
    ))
      yield await connection.run((client) => readBlobReferences(client, layout, taskIds), options);
  }
}

async function* listArchived({ history }: ReeveSession, options: CallOptions): AsyncIterable<Page> {
  let before: TaskId | undefined;
  do {
    const found = await history.call('list', { limit: TASKS_PER_PAGE, before }, options);
    const page = new Map<TaskId, readonly BlobReference[]>();
    for (const latest of found?.runs ?? []) {
      const { taskId } = latest;
      const all = latest.run === 0 ? undefined : await history.call('runs', { taskId }, options);
      const runs: readonly ArchivedRun[] = all?.runs ?? [latest];
      const blobs = runs.flatMap(({ spec, status }) =>
        [findPayloadBlob(spec.work) ?? [], status.resultBlob ?? []].flat(),
      );
      page.set(taskId, [...new Map(blobs.map((blob) => [blob.id, blob])).values()]);
    }
    yield page;
    before = found?.next;
  } while (before !== undefined);
}
