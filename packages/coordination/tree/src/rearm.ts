import type { RequestOf } from '@reeve/wire';
import type { ChangeType } from './apply.ts';
import type { Tree } from './tree.ts';
import type { WatcherId, Watches } from './watches.ts';

/** Receives an event that a client missed while disconnected. `zxid` is -1 if it is no longer known. */
export type MissedSink = (type: ChangeType, path: string, zxid: number) => void;

/**
 * Handles setWatches and setWatches2, which restore a client's watches on a new connection. A one-shot watch fires
 * instead if its znode changed after `relativeZxid`. Persistent watches are restored without reporting missed events.
 */
export function rearm(
  { tree, watches }: { readonly tree: Tree; readonly watches: Watches },
  watcher: WatcherId,
  request: RequestOf<'setWatches'> & Partial<RequestOf<'setWatches2'>>,
  missed: MissedSink,
): void {
  const since = request.relativeZxid;
  for (const path of request.dataWatches) {
    const znode = tree.get(path);
    if (znode === undefined) missed('deleted', path, -1);
    else if (znode.mzxid > since) missed('data_changed', path, znode.mzxid);
    else watches.armOnce(watcher, path, 'data');
  }
  for (const path of request.existWatches) {
    const znode = tree.get(path);
    if (znode !== undefined) missed('created', path, znode.czxid);
    else watches.armOnce(watcher, path, 'data');
  }
  for (const path of request.childWatches) {
    const znode = tree.get(path);
    if (znode === undefined) missed('deleted', path, -1);
    else if (znode.pzxid > since) missed('children_changed', path, znode.pzxid);
    else watches.armOnce(watcher, path, 'children');
  }
  for (const path of request.persistentWatches ?? []) watches.armPersistent(watcher, path, 'persistent');
  for (const path of request.persistentRecursiveWatches ?? []) {
    watches.armPersistent(watcher, path, 'persistent_recursive');
  }
}
