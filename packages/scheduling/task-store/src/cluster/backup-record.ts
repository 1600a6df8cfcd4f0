import { ignoreCodes } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import { type BackupRecord, decodeBackupRecord, encodeBackupRecord, namespaceAt, toBackupsPath } from '@reeve/tasks';

/** The record is empty for a caller that may not read it. @param root the root of any namespace */
export async function readBackupRecord(
  client: Coordination,
  root: string,
  options?: RequestOptions,
): Promise<BackupRecord> {
  const path = toBackupsPath(namespaceAt(root)?.root ?? root);
  const znode = await client.getData(path, options).catch(ignoreCodes('no_node', 'no_auth'));
  return decodeBackupRecord(znode?.data);
}

/** Requires the operator role. Each writer skips a write that changes nothing, so conflicts end. */
export async function updateBackupRecord(
  client: Coordination,
  root: string,
  change: (record: BackupRecord) => BackupRecord,
): Promise<void> {
  const path = toBackupsPath(root);
  for (;;) {
    const znode = await client.getData(path).catch(ignoreCodes('no_node'));
    const record = decodeBackupRecord(znode?.data);
    const data = encodeBackupRecord({ ...record, ...change(record) });
    if (data.equals(encodeBackupRecord(record))) return;
    const written: Promise<unknown> =
      znode === undefined ? client.create(path, data) : client.setData(path, data, { version: znode.stat.version });
    if (await written.then(() => true, ignoreCodes('bad_version', 'node_exists'))) return;
  }
}
