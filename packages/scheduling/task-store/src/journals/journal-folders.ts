import { eachLimited } from '@reeve/base';
import type { Coordination, ReadPart, ReadResult, RequestOptions, TransactionPart } from '@reeve/client';
import { bucketOf, type Layout, RecordError, type TaskId } from '@reeve/tasks';
import { addPlainFolders } from '../cluster/initialise.ts';
import { readParts } from '../reads/read-records.ts';
import { measureStreams } from '../workers/stream-store.ts';

/** A task's folder has at most about 100 kB of names. */
const FOLDERS_PER_READ = 100;

const STATS_IN_FLIGHT = 8;

/** Lists the children of each folder. Returns undefined for a missing one. */
export async function listFolders(
  client: Coordination,
  folders: readonly string[],
  options?: RequestOptions,
): Promise<readonly (readonly string[] | undefined)[]> {
  const parts = folders.map((path): ReadPart => ({ op: 'getChildren', path }));
  return (await readParts(client, { parts, perRequest: FOLDERS_PER_READ }, options)).map(toChildren);
}

/** Returns undefined for a missing folder. @throws RecordError */
export function toChildren(result: ReadResult): readonly string[] | undefined {
  if ('children' in result) return result.children;
  const issue = result.ok ? 'no answer' : result.code;
  if (issue === 'no_node') return undefined;
  throw new RecordError({ code: 'record_refused', record: 'journal', issue });
}

/**
 * Returns, by task, the operations that delete its journal, signals and streams. A multi with them is refused if a child was added
 * after this listing.
 */
export async function planJournalDeletes(
  client: Coordination,
  { layout, taskIds }: { readonly layout: Layout; readonly taskIds: readonly TaskId[] },
  options?: RequestOptions,
): Promise<ReadonlyMap<TaskId, readonly TransactionPart[]>> {
  const folders = taskIds.flatMap((taskId) => [
    layout.stepsOf(taskId),
    layout.signalsOf(taskId),
    layout.streamsOf(taskId),
  ]);
  const listings = await listFolders(client, folders, options);
  const toDeletes = (at: number): TransactionPart[] => {
    const folder = folders[at] as string;
    const paths = listings[at]?.map((child) => `${folder}/${child}`).concat(folder) ?? [];
    return paths.map((path) => ({ op: 'delete', path }));
  };
  return new Map(taskIds.map((taskId, at) => [taskId, [3 * at, 3 * at + 1, 3 * at + 2].flatMap(toDeletes)]));
}

/** Returns the size of a task's journal, signals and streams. Paths count, because they outweigh most entries. */
export async function measureJournal(
  client: Coordination,
  { layout, taskId }: { readonly layout: Layout; readonly taskId: TaskId },
  options?: RequestOptions,
): Promise<number> {
  const znodes = (await planJournalDeletes(client, { layout, taskIds: [taskId] }, options)).get(taskId) ?? [];
  const streams = layout.streamsOf(taskId);
  const others = znodes.filter(({ path }) => !path.startsWith(streams));
  let bytes = others.length < znodes.length ? await measureStreams(client, streams, options) : 0;
  await eachLimited(others, STATS_IN_FLIGHT, async ({ path }) => {
    const stat = await client.exists(path, options);
    bytes += path.length + (stat?.dataLength ?? 0);
  });
  return bytes;
}

/** Creates a task's bucket below one of `JOURNAL_FOLDERS`. Most namespaces never need these. */
export function addBucket(client: Coordination, folder: string, taskId: TaskId): Promise<void> {
  return addPlainFolders(client, [folder, `${folder}/${bucketOf(taskId)}`]);
}
