import { GroupCommit, messageOf } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { decryptRecord, type Keys } from '@reeve/sdk-core/encryption';
import { type BlobClient, readPages, toRecordResult, unwrapRecord } from '@reeve/task-store';
import type { Layout, TaskId, TaskSpec, TaskStatus } from '@reeve/tasks';
import type { ChildState, ReadChild } from './checked-task.ts';

interface ChildSources {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly blobs: BlobClient;
  readonly keys: Keys | undefined;
}

/** Reads the children that replays ask about. The requests that arrive during one read share the next. */
export function createChildReader(sources: ChildSources): ReadChild {
  const { client, layout } = sources;
  const reads = new GroupCommit(async (paths: readonly string[]) => {
    const results = (await Array.fromAsync(readPages(client, paths))).flatMap((page) => page.results);
    return new Map(paths.map((path, at) => [path, results[at]]));
  });
  const read = async (taskId: TaskId): Promise<ChildState> => {
    const [task, end] = [layout.task(taskId), layout.status(taskId)];
    const results = await reads.add([task, end]);
    const spec = unwrapRecord(toRecordResult('spec', results.get(task)));
    if (spec === undefined) return { kind: 'missing' };
    return loadChild({ spec, status: unwrapRecord(toRecordResult('status', results.get(end))) }, sources);
  };
  return (taskId) => read(taskId).catch(toUnreadable);
}

/** Downloads a large result, and decrypts the child. @throws BlobError, ReeveError */
export async function loadChild(
  { spec, status: stored }: { readonly spec: TaskSpec; readonly status: TaskStatus | undefined },
  { blobs, keys }: Pick<ChildSources, 'blobs' | 'keys'>,
): Promise<ChildState> {
  const { resultBlob, ...rest } = stored ?? {};
  const status = resultBlob === undefined ? stored : ({ ...rest, result: await blobs.load(resultBlob) } as TaskStatus);
  return decryptRecord(keys, { kind: 'found', spec, status } as const, 'throw');
}

export function toUnreadable(error: unknown): ChildState {
  return { kind: 'unreadable', reason: messageOf(error) };
}
