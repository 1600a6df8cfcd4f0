import { Span } from '@reeve/wire';
import { readOnlyList } from './access/access-list.ts';
import type { Pending } from './pending.ts';
import type { Tree } from './tree.ts';
import type { Txn, TxnPart } from './txn.ts';

/*
 * All members restore the same bytes, so a restore cannot write anything that depends on its time. It leaves a marker
 * that lists znodes, and the first leader rewrites those in an ordinary transaction (docs/internals/adr/0046).
 */
const MARKER_PATH = '/zookeeper/restore';
/** The creation time of a genuine marker. No client can create a znode with it. */
export const RESTORE_MARKER_TIME_MS = 0;
/** Maps the 53 bits of a zxid onto the 31 bits of a version. */
const ZXIDS_PER_VERSION = 2 ** 22;

/** Returns the change that creates the marker. Apply it at `RESTORE_MARKER_TIME_MS`. */
export function buildRestoreMarker(tree: Tree, paths: readonly string[]): Txn {
  const earlier: TxnPart[] = tree.get(MARKER_PATH) === undefined ? [] : [{ kind: 'delete', path: MARKER_PATH }];
  const data = Span.of(Buffer.from(paths.join('\n')));
  const parentCreates = (tree.parent(MARKER_PATH)?.creates ?? 0) + 1;
  const marker = {
    path: MARKER_PATH,
    data,
    acl: readOnlyList,
    lifetime: 'persistent',
    ttlMs: 0,
    parentCreates,
  } as const;
  return { kind: 'multi', parts: [...earlier, { kind: 'create', ...marker }] };
}

/**
 * Prepares the transaction that finishes a restore, if the tree has a marker. It raises the version of each listed
 * znode in step with `zxid`, keeps its data, and deletes the marker. Nothing may be outstanding.
 */
export function prepareRestoreFinish(pending: Pending, tree: Tree, zxid: number): Txn | undefined {
  const marker = tree.get(MARKER_PATH);
  if (marker?.ctimeMs !== RESTORE_MARKER_TIME_MS) return undefined;
  const paths = Buffer.from(marker.data ?? '', 'latin1')
    .toString()
    .split('\n');
  const parts = paths.flatMap((path): TxnPart[] => {
    const znode = path === '' ? undefined : pending.get(path);
    if (znode === undefined) return [];
    const record = pending.change(znode, zxid);
    record.version = Math.max(record.version + 1, Math.floor(zxid / ZXIDS_PER_VERSION)) | 0;
    const data = tree.get(path)?.data ?? null;
    return [
      {
        kind: 'set_data',
        path,
        data: data === null ? null : Span.of(Buffer.from(data, 'latin1')),
        version: record.version,
      },
    ];
  });
  const [parent, own] = [pending.parent(MARKER_PATH), pending.get(MARKER_PATH)];
  if (parent !== undefined) pending.change(parent, zxid).childCount -= 1;
  if (own !== undefined) pending.delete(own, zxid);
  return { kind: 'multi', parts: [...parts, { kind: 'delete', path: MARKER_PATH }] };
}
