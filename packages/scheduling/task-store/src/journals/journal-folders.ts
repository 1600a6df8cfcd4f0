import { chunk, eachLimited } from '@reeve/base';
import type { Coordination, ReadResult, RequestOptions, TransactionPart } from '@reeve/client';
import { bucketOf, RecordError, type TaskId } from '@reeve/tasks';
import { addPlainFolders } from '../cluster/initialise.ts';
import { readParts, toZnode } from '../reads/read-records.ts';
import type { Target } from '../target.ts';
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
  const results = await readParts(client, { op: 'getChildren', paths: folders, perRequest: FOLDERS_PER_READ }, options);
  return results.map(toChildren);
}

/** Reads a folder and lists it, atomically. @throws RecordError */
export async function readFolder(client: Coordination, path: string, options?: RequestOptions) {
  const [result, listing] = await readParts(client, { op: ['getData', 'getChildren'], paths: [path] }, options);
  return { result, znode: toZnode(result), children: toChildren(listing as ReadResult) };
}

/** Returns the paths of each folder's children, and then its own: the order in which to delete them. */
export async function listForDeletion(client: Coordination, folders: readonly string[], options?: RequestOptions) {
  const listings = await listFolders(client, folders, options);
  return folders.map((folder, at) => listings[at]?.map((child) => `${folder}/${child}`).concat(folder) ?? []);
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
  { client, layout }: Target,
  tasks: readonly { readonly taskId: TaskId }[],
  options?: RequestOptions,
): Promise<ReadonlyMap<TaskId, readonly TransactionPart[]>> {
  const folders = tasks.flatMap(({ taskId }) => [
    layout.stepsOf(taskId),
    layout.signalsOf(taskId),
    layout.streamsOf(taskId),
  ]);
  const paths = chunk(await listForDeletion(client, folders, options), 3);
  return new Map(
    tasks.map(({ taskId }, at) => [taskId, paths[at]?.flat().map((path) => ({ op: 'delete', path })) ?? []]),
  );
}

/** Returns the size of a task's journal, signals and streams. Paths count, because they outweigh most entries. */
export async function measureJournal(target: Target, taskId: TaskId, options?: RequestOptions): Promise<number> {
  const { client, layout } = target;
  const znodes = (await planJournalDeletes(target, [{ taskId }], options)).get(taskId) ?? [];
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
