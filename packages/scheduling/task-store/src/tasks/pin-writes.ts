import type { ReadResult, TransactionPart, Znode } from '@reeve/client';
import { changedSpec, findValue, type TaskSpec } from '@reeve/tasks';
import { toQuietWrite, toSpecResult } from '../reads/read-records.ts';

/** No znode has this version. */
export const NO_VERSION = 2 ** 31 - 1;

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

/** Pins a task that is about to be assigned. Fails if the task is deleted, or an operator has pinned it elsewhere meanwhile. */
export function planFirstPin(path: string, result: ReadResult | undefined, release: string): TransactionPart {
  const spec = findValue(toSpecResult(result));
  if (spec === undefined || result === undefined || !('data' in result))
    return { op: 'check', path, version: NO_VERSION };
  if (spec.pinnedTo === undefined) return planPin({ path, znode: result, spec }, release);
  return { op: 'check', path, version: spec.pinnedTo === release ? result.stat.version : NO_VERSION };
}
