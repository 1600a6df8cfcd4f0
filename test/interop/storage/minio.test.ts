import { homedir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, jest, test } from '@jest/globals';
import { parseS3Location } from '@reeve/history';
import { hashMd5 } from '@reeve/task-store';
import { eventuallyPasses, freePort, startProcess, temporaryDirectory } from '@reeve/testkit';
import { readBlob, writeBlob } from '../../../apps/history/src/blobs/blob-backend.ts';
import { toUpload } from '../../../apps/history/src/blobs/blob-content.ts';
import { S3Backend } from '../../../apps/history/src/blobs/s3-backend.ts';
import { S3Client } from '../../../apps/history/src/blobs/s3-client.ts';
import { checkBackend } from '../../../apps/history/test/backend-contract.ts';
import { describeWith } from '../foreign-cases.ts';

/** `.ci/install-peers` installs it here. */
const MINIO = join(homedir(), '.cache/reeve-minio/bin/minio');
const SECRET = 'made-up-secret';
const VALUE = Buffer.from('1');

jest.setTimeout(300_000);

describeWith('minio-server', MINIO)('blobs in MinIO', () => {
  let endpoint: string;
  const locate = (path: string, { query = 'region=eu-1', secret = SECRET } = {}) =>
    parseS3Location(`s3://${path}?endpoint=${endpoint}&${query}`, {
      AWS_ACCESS_KEY_ID: 'reeve',
      AWS_SECRET_ACCESS_KEY: secret,
    });
  const open = (...args: Parameters<typeof locate>) => new S3Backend(locate(...args));

  beforeAll(async () => {
    const address = `127.0.0.1:${await freePort()}`;
    endpoint = `http://${address}`;
    const env = {
      ...{ MINIO_ROOT_USER: 'reeve', MINIO_ROOT_PASSWORD: SECRET, MINIO_SITE_REGION: 'eu-1' },
      ...{
        MINIO_UPDATE: 'off',
        MINIO_BROWSER: 'off',
        MINIO_KMS_SECRET_KEY: `blobs:${Buffer.alloc(32).toString('base64')}`,
      },
    };
    const [data, certificates] = [temporaryDirectory(), temporaryDirectory()];
    await startProcess([MINIO, 'server', '--address', address, '--certs-dir', certificates, data], { env });
    const bucket = locate('data');
    const headers = { 'x-amz-bucket-object-lock-enabled': 'true' };
    await eventuallyPasses(async () => {
      await new S3Client(bucket).send({ method: 'PUT', url: bucket.bucketUrl, headers });
    }, 60_000);
  });

  test('a bucket with Object Lock stores, deletes, and lists more than one page', () =>
    checkBackend(open('data/a=b/c'), 1_050));

  test('a wrong bucket, secret or region is an error, not a missing blob', async () => {
    await expect(open('absent').get('a')).rejects.toMatchObject({ code: 'NoSuchBucket' });
    await expect(open('data', { secret: 'wrong' }).get('a')).rejects.toMatchObject({ code: 'SignatureDoesNotMatch' });
    await expect(open('data', { query: '' }).get('a')).rejects.toThrow('add region=eu-1');
  });

  test('the store verifies the checksum and the signed hash of an upload', async () => {
    const other = Buffer.from('2');
    for (const wrong of [{ md5: hashMd5(other) }, { sha256: toUpload(other).sha256 }]) {
      await expect(open('data').put('a', { ...toUpload(VALUE), ...wrong })).rejects.toThrow(/BadDigest|SHA256Mismatch/);
    }
  });

  test('an upload is encrypted with a KMS key, or fails', async () => {
    await writeBlob(open('data', { query: 'region=eu-1&kms-key=blobs' }), 'secret', VALUE);
    expect(await readBlob(open('data'), 'secret')).toEqual(VALUE);
    await expect(writeBlob(open('data', { query: 'region=eu-1&kms-key=absent' }), 'b', VALUE)).rejects.toThrow(/key/i);
  });
});
