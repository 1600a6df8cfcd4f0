import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, test } from '@jest/globals';
import { atTestEnd, temporaryDirectory } from '@reeve/testkit';
import { type BlobEntry, type BlobUse, decideFate } from '../src/blobs/blob-fate.ts';
import { S3Backend } from '../src/blobs/s3-backend.ts';
import { parseS3Location } from '../src/blobs/s3-location.ts';
import { checkBlobTables } from './blob-contract.ts';
import { idOf } from './runs.ts';

const ENV = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' };

test('blobs beside SQLite are stored in files, and follow their runs', () =>
  checkBlobTables({ kind: 'sqlite', directory: temporaryDirectory(), freeBytesMin: 0 }));

test.each<[Partial<BlobEntry>, BlobUse['inTree'], boolean, boolean]>([
  [{}, 'no_task', false, false],
  [{ releasedAt: 901 }, 'no_task', false, false],
  [{ releasedAt: 900 }, 'no_task', false, true],
  [{ releasedAt: 900 }, 'unreferenced', false, true],
  [{ releasedAt: 0 }, 'no_task', true, false],
  [{ releasedAt: 0, erased: 1 }, 'referenced', false, false],
  [{ erased: 1 }, 'unreferenced', false, false],
  [{ erased: 1 }, 'no_task', false, true],
])('decideFate() for %j, %s, archived %s deletes: %s', (changes, inTree, isArchived, isDeleted) => {
  expect(decide(changes, { inTree, isArchived }) === 'delete').toBe(isDeleted);
});

test('decideFate() never releases a blob of another cluster', () => {
  expect(decide({}, { inTree: 'foreign', isArchived: false })).toMatchObject({ releasedAt: null });
});

function decide(changes: Partial<BlobEntry>, use: BlobUse) {
  const entry = {
    namespace: '',
    taskId: idOf(1),
    id: '',
    bytes: 1,
    uploadedAt: 0,
    checkAt: 0,
    releasedAt: null,
    erased: 0,
  };
  return decideFate({ ...entry, ...changes }, use, { now: 1_000, graceMs: 100, checkMsMin: 1, checkMsMax: 10 });
}

test.each([
  ['s3://data', 'https://data.s3.us-east-1.amazonaws.com/', ''],
  ['s3://my.data/a/b/?region=eu-west-1', 'https://s3.eu-west-1.amazonaws.com/my.data/', 'a/b/'],
  ['s3://data/a?endpoint=http://store:9000/', 'http://store:9000/data/', 'a/'],
  ['s3://data?endpoint=https://example.com&addressing=virtual', 'https://data.example.com/', ''],
])('parseS3Location() reads %s', (url, bucketUrl, prefix) => {
  expect(parseS3Location(url, ENV)).toMatchObject({ bucketUrl, prefix });
});

test.each(['data', 's3://id:secret@data', 's3://data/../a', 's3://data?regoin=a', 's3://data?endpoint=store'])(
  'parseS3Location() refuses %s',
  (url) => {
    expect(() => parseS3Location(url, ENV)).toThrow(expect.objectContaining({ code: 'blob_store_unusable' }));
  },
);

test('S3Backend retries transient errors, and takes only NoSuchKey for a missing blob', async () => {
  const answers = ['503 SlowDown', '400 RequestTimeout', '404 NoSuchKey', '404 NoSuchBucket', '403 AccessDenied'];
  const server = createServer((_, response) => {
    const [status, code] = answers.shift()?.split(' ') ?? [];
    response.writeHead(Number(status), { connection: 'close' }).end(`<Error><Code>${code}</Code></Error>`);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  atTestEnd(async () => void server.close());
  const backend = new S3Backend(
    parseS3Location(`s3://data?endpoint=http://127.0.0.1:${(server.address() as AddressInfo).port}`, ENV),
  );
  expect(await backend.get('a')).toBeUndefined();
  await expect(backend.get('a')).rejects.toMatchObject({ code: 'NoSuchBucket' });
  await expect(backend.get('a')).rejects.toMatchObject({ code: 'AccessDenied' });
});
