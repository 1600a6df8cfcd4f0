import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { messageOf } from '@reeve/base';
import { toUnavailableError } from '@reeve/task-store';
import type { Driver } from '../database/driver.ts';
import type { DatabaseOptions } from '../database/open-database.ts';
import { HistoryError } from '../history-error.ts';
import { type BlobBackend, readBlob, writeBlob } from './blob-backend.ts';
import { FileBackend } from './file-backend.ts';
import { PostgresBackend } from './postgres-backend.ts';
import { S3Backend } from './s3-backend.ts';
import type { S3Location } from './s3-location.ts';

/**
 * Opens the default store of the database, or S3 in front of it. `StoreGuard` decides whether it is the right one.
 *
 * @throws HistoryError `blob_store_unusable`
 */
export async function openBackend(
  driver: Driver,
  database: DatabaseOptions,
  s3: S3Location | undefined,
): Promise<BlobBackend> {
  const local =
    database.kind === 'sqlite'
      ? new FileBackend(join(database.directory, 'blobs'), () => driver.requireSpace())
      : new PostgresBackend(driver);
  const main = s3 === undefined ? local : new S3Backend(s3);
  const all = [...new Set<BlobBackend>([local, main])];
  const [row] = await driver.query<{ blobs: string | null }>('SELECT blobs FROM reeve_database');
  if (s3 !== undefined && row?.blobs !== s3.name) await probe(main, s3.name);
  return {
    kind: main.kind,
    put: (key, upload) => main.put(key, upload),
    putAll: (blobs) => main.putAll(blobs),
    async get(key, signal) {
      for (const backend of all) {
        const content = await backend.get(key, signal);
        if (content !== undefined) return content;
      }
      return undefined;
    },
    async delete(key) {
      for (const backend of all) await backend.delete(key);
    },
    async *list(folder) {
      for (const backend of all) yield* backend.list(folder);
    },
  };
}

/** Only a new bucket is tested, so that an outage of S3 does not keep history from starting. */
async function probe(backend: BlobBackend, name: string): Promise<void> {
  const key = `_probe/${randomUUID()}`;
  const data = Buffer.from(JSON.stringify(key));
  try {
    // Without the permission to list, Amazon answers 403 for a missing key.
    await readBlob(backend, key);
    for await (const _ of backend.list('_probe')) break;
    await writeBlob(backend, key, data);
    const stored = await readBlob(backend, key).finally(() => backend.delete(key));
    if (stored?.equals(data) !== true)
      throw toUnavailableError(`an object that was just written is ${stored === undefined ? 'missing' : 'different'}`);
  } catch (cause) {
    const advice =
      'Check the bucket, region and endpoint, and that the credentials allow s3:GetObject, s3:PutObject, s3:DeleteObject and s3:ListBucket.';
    throw new HistoryError({ code: 'blob_store_unusable', advice }, `Cannot use ${name}: ${messageOf(cause)}`, {
      cause,
    });
  }
}
