import { ignoreCodes } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { readBlobRecord, toArchivedZxid } from '@reeve/task-store';
import { decodeHistoryRecord, HistoryLayout, Layout } from '@reeve/tasks';
import { listReceipts } from '../archiver/receipts.ts';
import type { StoredCursor } from '../database/history-writer.ts';

/** What a database must record about a namespace to match a tree. */
export interface ArchivePosition {
  readonly cursor?: StoredCursor | undefined;
  readonly lastErasure: number;
  readonly guard?: string | undefined;
}

/**
 * Reads the position from a snapshot of the tree. The tree never claims more than the database has committed, so an
 * export that begins after the snapshot has every run up to the cursor, and none that these erasures have removed.
 *
 * @param root the root of the namespace
 */
export async function readArchivePosition(client: Coordination, root: string): Promise<ArchivePosition> {
  const paths = new HistoryLayout(root);
  const znode = await client.getData(paths.cursor).catch(ignoreCodes('no_node'));
  const record = decodeHistoryRecord('cursor', znode?.data ?? null);
  return {
    cursor: znode && {
      zxid: toArchivedZxid(znode),
      origin: znode.stat.czxid,
      runs: (record?.origin === znode.stat.czxid && record.runs) || 0,
      at: znode.stat.mtime,
    },
    lastErasure: (await listReceipts(client, paths)).at(-1)?.serial ?? 0,
    guard: (await readBlobRecord(client, new Layout(root)))?.record.guard,
  };
}
