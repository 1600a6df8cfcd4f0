import type { TransactionPart, Znode } from '@reeve/client';
import { changedSpec, findValue, type TaskId, type TaskSpec } from '@reeve/tasks';
import { readAll, toQuietWrite, toSpecResult, toZnode } from '../reads/read-records.ts';
import type { Target } from '../target.ts';

/** No znode has this version. */
const NO_VERSION = 2 ** 31 - 1;

/** A task's znode as it was read. */
interface ReadTask {
  readonly path: string;
  readonly znode: Znode;
  readonly spec: TaskSpec;
}

/** Pins a task to a release, or unpins it. The write begins no new run and restarts no deadline. */
export function planPin({ path, znode, spec }: ReadTask, release: string | undefined): TransactionPart {
  const data = changedSpec(znode.data, { pinnedTo: release, pinWrite: toQuietWrite(spec, znode) });
  return { op: 'setData', path, data, version: znode.stat.version };
}

/** Pins a task that is about to be assigned. Fails if an operator has pinned it elsewhere meanwhile. */
export function planFirstPin(task: ReadTask, release: string): TransactionPart {
  const { path, znode, spec } = task;
  if (spec.pinnedTo === undefined) return planPin(task, release);
  return { op: 'check', path, version: spec.pinnedTo === release ? znode.stat.version : NO_VERSION };
}

/** Makes a task an at-most-once task. The write begins no new run and restarts no deadline. */
export function planOnce({ path, znode, spec }: ReadTask): TransactionPart {
  const { version } = znode.stat;
  if (spec.repeat === 'once') return { op: 'check', path, version };
  return { op: 'setData', path, data: changedSpec(znode.data, { handlerOnce: toQuietWrite(spec, znode) }), version };
}

/** Reads tasks, and plans one operation for each. That of a deleted task fails, even if the task is submitted again. */
export async function planSpecWrites(
  { client, layout }: Target,
  taskIds: readonly TaskId[],
  plan: (task: ReadTask, at: number) => TransactionPart,
): Promise<readonly TransactionPart[]> {
  const paths = taskIds.map(layout.task);
  const results = await readAll(client, paths);
  return paths.map((path, at) => {
    const [znode, spec] = [toZnode(results[at]), findValue(toSpecResult(results[at]))];
    return znode && spec ? plan({ path, znode, spec }, at) : { op: 'check', path, version: NO_VERSION };
  });
}
