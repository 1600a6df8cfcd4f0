import { join } from 'node:path';
import { checksum, nodeEpochDisk } from './epochs.ts';
import { ZXID_FLOOR_FILE } from './file-names.ts';
import { StorageError } from './storage-error.ts';

/** Returns the content of the file in which a restore stores the zxid that all new writes must exceed. */
export function formatZxidFloor(zxid: number): string {
  const body = `reeve zxid floor 1\nzxid=${zxid}\n`;
  return `${body}crc32=${checksum(body)}\n`;
}

/**
 * Reads the zxid that all new writes must exceed. Returns `undefined` unless the directory was restored from a backup.
 *
 * @throws StorageError `directory_unusable` if the file is corrupt, because guessing could repeat fencing tokens
 */
export function readZxidFloor(dataDirectory: string): number | undefined {
  const text = nodeEpochDisk.read(join(dataDirectory, ZXID_FLOOR_FILE));
  if (text === undefined) return undefined;
  const zxid = Number(/^zxid=(\d{1,16})$/m.exec(text)?.[1]);
  if (Number.isSafeInteger(zxid) && text === formatZxidFloor(zxid)) return zxid;
  const reason = `${ZXID_FLOOR_FILE} is corrupt; restore the backup again, or delete the file if the restored coordinator has accepted writes`;
  throw new StorageError({ code: 'directory_unusable', directory: dataDirectory, reason });
}
