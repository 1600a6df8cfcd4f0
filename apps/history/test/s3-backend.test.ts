import { readFileSync, writeFileSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { hashMd5 } from '@reeve/task-store';
import { atTestEnd, CertificateAuthority, temporaryDirectory } from '@reeve/testkit';
import { createBlobId, readBlob, writeBlob } from '../src/blobs/blob-backend.ts';
import { toUpload } from '../src/blobs/blob-content.ts';
import { openBackend } from '../src/blobs/open-backend.ts';
import { S3Backend } from '../src/blobs/s3-backend.ts';
import { parseS3Location } from '../src/blobs/s3-location.ts';
import { openDatabase } from '../src/database/open-database.ts';
import { checkBackend } from './backend-contract.ts';
import { FakeS3, KEYS, refuse, serve } from './fake-s3.ts';
import { idOf } from './runs.ts';

const VALUE = Buffer.from('"a value of some length"');
const LARGE = Buffer.alloc(1_500_000, '1');

describe('parseS3Location()', () => {
  test.each([
    ['s3://data', 'https://data.s3.us-east-1.amazonaws.com/', '', undefined],
    ['s3://my.data/a/b/?region=eu-west-1', 'https://s3.eu-west-1.amazonaws.com/my.data/', 'a/b/', undefined],
    ['s3://data/a?endpoint=http://store:9000/', 'http://store:9000/data/', 'a/', undefined],
    ['s3://data?endpoint=https://example.com&addressing=virtual', 'https://data.example.com/', '', undefined],
    ['s3://data?endpoint=https://example.com/data/', 'https://example.com/data/data/', '', 'https://example.com/data/'],
    ['s3://data?endpoint=https://data.example.com', 'https://data.example.com/data/', '', 'https://data.example.com/'],
  ])('reads %s', (url, bucketUrl, prefix, endpointAsBucketUrl) => {
    expect(parseS3Location(url, {})).toMatchObject({ bucketUrl, prefix, endpointAsBucketUrl });
  });

  test.each([
    ...['data', 's3://id:secret@data', 's3://data/../a'],
    ...['regoin=a', 'endpoint=store', 'region=a&region=b', 'sse=', 'sse=yes', 'sse=AES256&kms-key=a', 'kms-key=a%0Ab']
      .concat('ca=/absent', `ca=${process.cwd()}/package.json`)
      .map((query) => `s3://data?${query}`),
  ])('refuses case %#', (url) => {
    expect(() => parseS3Location(url, KEYS)).toThrow(expect.objectContaining({ code: 'blob_store_unusable' }));
  });

  test('refuses virtual addressing with an IP address', () => {
    const url = 's3://shop?endpoint=http://127.0.0.1:9000&addressing=virtual';
    expect(() => parseS3Location(url, KEYS)).toThrow('host name');
  });

  test('refuses half of a pair of keys', () => {
    expect(() => parseS3Location('s3://data', { AWS_ACCESS_KEY_ID: 'id' })).toThrow('AWS_SECRET_ACCESS_KEY is not set');
  });
});

describe('S3Backend', () => {
  test('sends a checksum with every upload, also if the client sent no MD5', async () => {
    const s3 = await FakeS3.start();
    await checkBackend(s3.open(), 3);
    await writeBlob(s3.open(), 'a', LARGE);
    expect(s3.objects.get('reeve/a')?.length).toBe(LARGE.length);
  });

  test.each([
    ['sse=aes256', 'AES256', undefined],
    ['kms-key=arn:aws:kms:eu-west-1:1:key/a', 'aws:kms', 'arn:aws:kms:eu-west-1:1:key/a'],
  ])('signs the headers of %s, and sends them only with uploads', async (query, sse, key) => {
    const s3 = await FakeS3.start();
    await writeBlob(s3.open(`&${query}`), 'a', VALUE);
    await readBlob(s3.open(`&${query}`), 'a');
    const name = 'x-amz-server-side-encryption';
    expect(s3.requests.map(({ headers }) => [headers[name], headers[`${name}-aws-kms-key-id`]])).toEqual([
      [sse, key],
      [undefined, undefined],
    ]);
    expect(s3.requests[0]?.headers.authorization).toContain(name);
  });

  test('fails an upload to a store that ignores the KMS key', async () => {
    const s3 = await FakeS3.start();
    s3.script.push((_, response) => response.end());
    await expect(writeBlob(s3.open('&kms-key=a'), 'a', VALUE)).rejects.toMatchObject({ code: 'NotEncrypted' });
  });

  test('trusts a private CA from the URL or from AWS_CA_BUNDLE, and otherwise names both', async () => {
    const authority = new CertificateAuthority();
    const both = readFileSync(authority.issue({ subject: '/CN=s3' }).both);
    const s3 = await FakeS3.start({ cert: both, key: both });
    await writeBlob(s3.open(`&ca=${authority.cert}`), 'a', VALUE);
    expect(await readBlob(s3.open('', { ...KEYS, AWS_CA_BUNDLE: authority.cert }), 'a')).toEqual(VALUE);
    await expect(readBlob(s3.open(), 'a')).rejects.toThrow('AWS_CA_BUNDLE');
  });

  test.each<[string, RequestListener]>([
    ['SlowDown', refuse(503, 'SlowDown')],
    ['RequestTimeout', refuse(400, 'RequestTimeout')],
    ['the status 408 of Cloud Storage', (_, response) => response.writeHead(408).end()],
    ['an error with the status 200', refuse(200, 'InternalError')],
    ['a reset', (request) => request.socket.destroy()],
  ])('repeats a request after %s', async (_, fault) => {
    const s3 = await FakeS3.start();
    s3.script.push(fault, s3.answer, fault);
    await writeBlob(s3.open(), 'a', VALUE);
    expect(await readBlob(s3.open(), 'a')).toEqual(VALUE);
  });

  test.each<[string, RequestListener]>([
    ['NoSuchBucket', refuse(404, 'NoSuchBucket')],
    ['s3:ListBucket', refuse(403, 'AccessDenied')],
    ['ExpiredToken', refuse(400, 'ExpiredToken')],
    ['region=eu-west-1', refuse(301, 'PermanentRedirect', { 'x-amz-bucket-region': 'eu-west-1' })],
    ['404 InvalidResponse: No route', (_, response) => response.writeHead(404).end('No route')],
    ['200 InvalidResponse: Sign in', (_, response) => response.end('<!DOCTYPE html><html><p>Sign in</p></html>')],
    [
      'Cannot reach S3',
      (_, response) => response.writeHead(200, { 'content-length': 99 }).write(VALUE, () => response.destroy()),
    ],
  ])('reports "%s" instead of a missing or corrupt blob', async (text, fault) => {
    const s3 = await FakeS3.start();
    s3.script.push(fault, fault, fault);
    await expect(readBlob(s3.open(), 'a')).rejects.toThrow(text);
  });

  test('signs with the time of S3 after a refusal because of the clock', async () => {
    const s3 = await FakeS3.start();
    s3.script.push(refuse(403, 'RequestTimeTooSkewed', { date: 'Sat, 01 Jan 2000 12:00:00 GMT' }));
    await writeBlob(s3.open(), 'a', VALUE);
    expect(s3.requests[1]?.headers['x-amz-date']).toMatch(/^20000101T12/);
  });

  test('does not repeat an upload that it has streamed, and names the error', async () => {
    const s3 = await FakeS3.start();
    s3.script.push((request, response) => request.resume().on('end', () => refuse(503, 'SlowDown')(request, response)));
    const upload = { ...toUpload(LARGE), md5: hashMd5(LARGE), chunks: [LARGE].values() };
    await expect(s3.open().put('a', upload)).rejects.toMatchObject({ code: 'SlowDown' });
    expect(s3.requests).toHaveLength(1);
  });

  test('gives up on a store that is silent before or within its response', async () => {
    const s3 = await FakeS3.start();
    s3.script.push(
      () => {},
      (_, response) => response.writeHead(200, { 'content-length': 99 }).write(VALUE),
    );
    const backend = new S3Backend(s3.locate(), { silenceMsMax: 100 });
    await expect(writeBlob(backend, 'a', VALUE)).rejects.toMatchObject({ code: 'Timeout' });
    await expect(readBlob(backend, 'a')).rejects.toMatchObject({ code: 'Timeout' });
  });
});

describe('an endpoint that ends in the bucket', () => {
  const key = `shop/${createBlobId('0'.repeat(12), idOf(1))}`;

  test.each(['reeve/', ''])('has the keys of the plain endpoint, with the prefix "%s"', async (prefix) => {
    const s3 = await FakeS3.start();
    const open = () => new S3Backend(parseS3Location(`s3://shop/${prefix}?endpoint=${s3.endpoint}/shop`, KEYS));
    await writeBlob(open(), key, VALUE);
    expect([...s3.objects.keys()]).toEqual([prefix + key]);
    expect(await readBlob(open(), key)).toEqual(VALUE);
  });

  test('keeps the keys that version 1.2 wrote through it', async () => {
    const s3 = await FakeS3.start();
    s3.objects.set(`shop/reeve/${key}`, VALUE);
    expect(await readBlob(s3.open('/shop'), key)).toEqual(VALUE);
  });

  test('is a server if it only has the name of the bucket, and is asked again after an error', async () => {
    const s3 = await FakeS3.start();
    const backend = new S3Backend({ ...s3.locate(), endpointAsBucketUrl: `${s3.endpoint}/` });
    s3.script.push(refuse(400, 'ExpiredToken'), refuse(400, 'ExpiredToken'));
    await expect(readBlob(backend, key)).rejects.toMatchObject({ code: 'ExpiredToken' });
    await writeBlob(backend, key, VALUE);
    expect([...s3.objects.keys()]).toEqual([`reeve/${key}`]);
  });
});

test('openBackend() refuses a bucket that does not return what was written', async () => {
  const database = { kind: 'sqlite', directory: temporaryDirectory(), freeBytesMin: 0 } as const;
  const { driver } = await openDatabase(database);
  atTestEnd(() => driver.close());
  const s3 = await FakeS3.start();
  s3.script.push(s3.answer, s3.answer, (_, response) => response.end());
  await expect(openBackend(driver, database, s3.locate())).rejects.toThrow('just written is missing');
  s3.script.push(s3.answer, s3.answer, s3.answer, (_, response) => response.end('other'));
  await expect(openBackend(driver, database, s3.locate())).rejects.toThrow('just written is different');
  expect(s3.objects.size).toBe(0);
});

describe("AWS's credential providers", () => {
  /** Runs `work` with these variables, and returns the key ids and tokens with which its requests were signed. */
  async function listSigners(env: NodeJS.ProcessEnv, work = (s3: FakeS3) => readBlob(s3.open('', {}), 'a')) {
    const [s3, before] = [await FakeS3.start(), { ...process.env }];
    Object.assign(process.env, env);
    try {
      await work(s3);
    } finally {
      for (const name of Object.keys(env)) delete process.env[name];
      Object.assign(process.env, before);
    }
    return s3.requests.map(
      ({ headers }) => `${/Credential=(\w+)/.exec(`${headers.authorization}`)?.[1]} ${headers['x-amz-security-token']}`,
    );
  }

  function writeFile(text: string, file = join(temporaryDirectory(), 'file')): string {
    writeFileSync(file, text);
    return file;
  }

  const toRole = (id: string, lastsMs = 3_600_000) =>
    JSON.stringify({ AccessKeyId: id, SecretAccessKey: 's', Token: 't', Expiration: new Date(Date.now() + lastsMs) });

  test('name the remedy if there are no credentials', async () => {
    await expect(listSigners({})).rejects.toThrow('Give history a role or a profile');
  });

  test('read a profile, and read it again when S3 refuses its keys', async () => {
    const toProfile = (id: string) => `[shop]\naws_access_key_id=${id}\naws_secret_access_key=s\naws_session_token=t`;
    const file = writeFile(toProfile('old'));
    const signers = await listSigners({ AWS_PROFILE: 'shop', AWS_SHARED_CREDENTIALS_FILE: file }, (s3) => {
      s3.script.push((request, response) => {
        writeFile(toProfile('new'), file);
        refuse(400, 'ExpiredToken')(request, response);
      });
      return readBlob(s3.open('', {}), 'a');
    });
    expect(signers).toEqual(['old t', 'new t']);
  });

  test('exchange a web identity at an STS with a private CA', async () => {
    const authority = new CertificateAuthority();
    const both = readFileSync(authority.issue({ subject: '/CN=sts' }).both);
    const exchange: RequestListener = async (request, response) => {
      const token = new URLSearchParams(`${Buffer.concat(await request.toArray())}`).get('WebIdentityToken');
      const keys = `<AccessKeyId>${token}</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>`;
      const expiration = `<Expiration>${new Date(Date.now() + 3_600_000).toISOString()}</Expiration>`;
      const name = 'AssumeRoleWithWebIdentity';
      response.end(
        `<${name}Response><${name}Result><Credentials>${keys}${expiration}</Credentials></${name}Result></${name}Response>`,
      );
    };
    const env = {
      AWS_ENDPOINT_URL_STS: await serve(exchange, { cert: both, key: both }),
      AWS_ROLE_ARN: 'arn:aws:iam::1:role/reeve',
      AWS_WEB_IDENTITY_TOKEN_FILE: writeFile('pod'),
    };
    expect(await listSigners(env, (s3) => readBlob(s3.open(`&ca=${authority.cert}`, {}), 'a'))).toEqual(['pod t']);
  });

  test("refresh a container's role when it expires, and not before", async () => {
    const roles = [toRole('first', 0), toRole('second'), toRole('third')];
    const endpoint = await serve((_, response) => response.end(roles.shift()));
    const signers = await listSigners({ AWS_CONTAINER_CREDENTIALS_FULL_URI: endpoint }, async (s3) => {
      const backend = s3.open('', {});
      for (const key of ['a', 'b']) await readBlob(backend, key);
      return readBlob(backend, 'c');
    });
    expect(signers.slice(1)).toEqual(['second t', 'second t']);
  });

  test("read an instance's role", async () => {
    const endpoint = await serve(({ url }, response) => response.end(url?.endsWith('/role') ? toRole('vm') : 'role'));
    const env = { AWS_EC2_METADATA_SERVICE_ENDPOINT: endpoint, AWS_EC2_METADATA_DISABLED: 'false' };
    expect(await listSigners(env)).toEqual(['vm t']);
  });
});
