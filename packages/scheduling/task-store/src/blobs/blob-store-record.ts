import { ignoreCodes } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import { type BlobStoreRecord, decodeHistoryRecord, encodeHistoryRecord, type Layout } from '@reeve/tasks';

export interface StoredBlobRecord {
  readonly record: BlobStoreRecord;
  readonly version: number;
  /** False if no process has ever requested a permit to upload, so that no task refers to a blob. */
  readonly mayHaveBlobs: boolean;
}

/** Returns undefined if history has never served the namespace, or the caller may not read it. */
export async function readBlobRecord(
  client: Coordination,
  layout: Layout,
  options?: RequestOptions,
): Promise<StoredBlobRecord | undefined> {
  const znode = await client.getData(layout.blobs, options).catch(ignoreCodes('no_node', 'no_auth'));
  const record = decodeHistoryRecord('blobs', znode?.data ?? null);
  if (znode === undefined || record === undefined) return undefined;
  // A migration resets the counter of children.
  return { record, version: znode.stat.version, mayHaveBlobs: znode.stat.cversion > 0 || record.bytes > 0 };
}

/** Changes some fields of the record, if it exists. Each writer skips a write that changes nothing, so conflicts end. */
export async function updateBlobRecord(
  client: Coordination,
  layout: Layout,
  change: (record: BlobStoreRecord) => Partial<BlobStoreRecord>,
): Promise<void> {
  for (;;) {
    const znode = await client.getData(layout.blobs).catch(ignoreCodes('no_node'));
    const record = decodeHistoryRecord('blobs', znode?.data ?? null);
    if (znode === undefined || record === undefined) return;
    const data = encodeHistoryRecord({ ...record, ...change(record) });
    if (data.equals(encodeHistoryRecord(record))) return;
    const written = client.setData(layout.blobs, data, { version: znode.stat.version });
    if (await written.then(() => true, ignoreCodes('bad_version'))) return;
  }
}
