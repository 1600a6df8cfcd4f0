import { beforeAll, expect, jest, test } from '@jest/globals';
import { openDatabase, parseS3Location } from '@reeve/history';
import { hashMd5 } from '@reeve/task-store';
import { atTestEnd, temporaryDirectory } from '@reeve/testkit';
import { readBlob, writeBlob } from '../../../apps/history/src/blobs/blob-backend.ts';
import { toUpload } from '../../../apps/history/src/blobs/blob-content.ts';
import { openBackend } from '../../../apps/history/src/blobs/open-backend.ts';
import { S3Backend } from '../../../apps/history/src/blobs/s3-backend.ts';
import { checkBackend } from '../../../apps/history/test/backend-contract.ts';
import { describeWith } from '../foreign-cases.ts';
import { startSeaweed, WEED } from './seaweedfs.ts';

jest.setTimeout(300_000);

describeWith('seaweedfs', WEED)('blobs in SeaweedFS', () => {
  let endpoint: string;
  const locate = (path: string, secret = 'secret', suffix = '') =>
    parseS3Location(`s3://${path}?endpoint=${endpoint}${suffix}`, {
      AWS_ACCESS_KEY_ID: 'reeve',
      AWS_SECRET_ACCESS_KEY: secret,
    });

  beforeAll(async () => {
    endpoint = await startSeaweed();
  });

  test('the back end stores, deletes, and lists more than one page', () =>
    checkBackend(new S3Backend(locate('data/a=b/c')), 1_050));

  test('a wrong bucket or secret is an error, not a missing blob', async () => {
    await expect(new S3Backend(locate('absent')).get('a')).rejects.toMatchObject({ code: 'NoSuchBucket' });
    await expect(new S3Backend(locate('data', 'wrong')).get('a')).rejects.toMatchObject({
      code: 'SignatureDoesNotMatch',
    });
  });

  test('an endpoint that ends in the bucket reaches the same objects', async () => {
    await writeBlob(new S3Backend(locate('data/same', 'secret', '/data')), 'a', Buffer.from('1'));
    expect(String(await readBlob(new S3Backend(locate('data/same')), 'a'))).toBe('1');
  });

  test('the store verifies the checksum of an upload', async () => {
    const upload = { ...toUpload(Buffer.from('1')), md5: hashMd5(Buffer.from('2')) };
    await expect(new S3Backend(locate('data')).put('a', upload)).rejects.toMatchObject({ code: 'BadDigest' });
  });

  test('a database that moves from files to S3 still reads its files', async () => {
    const database = { kind: 'sqlite', directory: temporaryDirectory(), freeBytesMin: 0 } as const;
    const { driver } = await openDatabase(database);
    atTestEnd(() => driver.close());
    const files = await openBackend(driver, database, undefined);
    await writeBlob(files, 'shop/a/old', Buffer.from('1'));
    const s3 = await openBackend(driver, database, locate('data/moved'));
    expect(String(await readBlob(s3, 'shop/a/old'))).toBe('1');
    await writeBlob(s3, 'shop/a/new', Buffer.from('2'));
    expect(await readBlob(files, 'shop/a/new')).toBeUndefined();
  });
});
