import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, jest, test } from '@jest/globals';
import { openDatabase, parseS3Location } from '@reeve/history';
import { hashMd5 } from '@reeve/task-store';
import { atTestEnd, eventuallyPasses, freePort, temporaryDirectory } from '@reeve/testkit';
import { readBlob, writeBlob } from '../../apps/history/src/blobs/blob-backend.ts';
import { toUpload } from '../../apps/history/src/blobs/blob-content.ts';
import { openBackend } from '../../apps/history/src/blobs/open-backend.ts';
import { S3Backend } from '../../apps/history/src/blobs/s3-backend.ts';
import { checkBackend } from '../../apps/history/test/backend-contract.ts';
import { describeWith } from './foreign-cases.ts';

jest.setTimeout(300_000);

/** The default is the location that `.ci/install-peers` installs to. */
const WEED = process.env.REEVE_WEED ?? join(homedir(), '.cache/reeve-s3/bin/weed');

describeWith('seaweedfs', WEED)('blobs in SeaweedFS', () => {
  let endpoint: string;
  const locate = (path: string, secret = 'secret', suffix = '') =>
    parseS3Location(`s3://${path}?endpoint=${endpoint}${suffix}`, {
      AWS_ACCESS_KEY_ID: 'reeve',
      AWS_SECRET_ACCESS_KEY: secret,
    });

  beforeAll(async () => {
    const cwd = temporaryDirectory();
    const identity = { name: 'reeve', credentials: [{ accessKey: 'reeve', secretKey: 'secret' }], actions: ['Admin'] };
    writeFileSync(join(cwd, 's3.json'), JSON.stringify({ identities: [identity] }));
    const args = [
      'server',
      '-dir=.',
      '-ip=127.0.0.1',
      '-ip.bind=127.0.0.1',
      '-master.telemetry=false',
      '-master.volumeSizeLimitMB=64',
      '-volume.max=30',
      '-s3',
      '-s3.port.iceberg=0',
      '-s3.config=s3.json',
    ];
    for (const service of ['master', 'volume', 'filer', 's3']) {
      const port = await freePort();
      args.push(`-${service}.port=${port}`, `-${service}.port.grpc=${await freePort()}`);
      endpoint = `http://127.0.0.1:${port}`;
    }
    const server = spawn(WEED, args, { cwd, stdio: 'ignore' });
    atTestEnd(async () => void server.kill('SIGKILL'));
    // A PUT without a key creates the bucket.
    await eventuallyPasses(() => writeBlob(new S3Backend(locate('data')), '', Buffer.alloc(0)), 120_000);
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
