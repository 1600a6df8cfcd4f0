import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { resolveSecurity, UNSECURED } from '../src/connection/connection-security.ts';

function file(contents: string | Buffer): string {
  const path = join(temporaryDirectory(), 'file');
  writeFileSync(path, contents);
  return path;
}

test('resolveSecurity() reads entries and @FILE references from REEVE_AUTH', () => {
  const saved = file(Buffer.from('\uFEFFsasl:bob:p:w\r\n\r\n', 'utf16le'));
  const { auth } = resolveSecurity({}, { REEVE_AUTH: ` digest:ada:secret\r\n@${saved}\n` });
  expect(auth.map((entry) => [entry.scheme, Buffer.from(entry.auth).toString()])).toEqual([
    ['digest', 'ada:secret'],
    ['sasl', 'bob:p:w'],
  ]);
});

test('resolveSecurity() enables TLS with any TLS variable that is not empty', () => {
  const files = { REEVE_TLS_CA: file('\uFEFFca'), REEVE_TLS_CERT: file('cert'), REEVE_TLS_KEY: file('key') };
  expect(resolveSecurity({}, files).tls).toEqual({ ca: 'ca', cert: 'cert', key: 'key' });
  expect(resolveSecurity({}, { REEVE_TLS: '1' }).tls).toEqual({});
  expect(resolveSecurity({}, { REEVE_TLS_SERVERNAME: 'reeve' }).tls).toEqual({ servername: 'reeve' });
  expect(resolveSecurity({}, { REEVE_AUTH: '', REEVE_TLS: '0', REEVE_TLS_CA: '' })).toEqual({ auth: [] });
});

test('resolveSecurity() prefers options to variables', () => {
  const env = { REEVE_AUTH: 'invalid', REEVE_TLS_CA: '/missing' };
  expect(resolveSecurity({ auth: [], tls: {} }, env)).toEqual({ auth: [], tls: {} });
  expect(resolveSecurity({ ...UNSECURED }, env)).toEqual({ auth: [] });
});

test.each([
  ['REEVE_AUTH', 'hunter2'],
  ['REEVE_AUTH', '@/missing'],
  ['REEVE_TLS_CA', '/missing'],
  ['REEVE_TLS_CA', '-----BEGIN CERTIFICATE-----\nhunter2'],
  ['REEVE_TLS_KEY', '/key-without-certificate'],
])('resolveSecurity() rejects %s=%j, naming the variable and no secret', (name, value) => {
  const resolve = () => resolveSecurity({}, { [name]: value });
  expect(resolve).toThrow(expect.objectContaining({ code: 'invalid_argument' }));
  expect(resolve).toThrow(name);
  expect(resolve).not.toThrow('hunter2');
});

test('credentials in the form of the command line are refused as an option', () => {
  const resolve = () => resolveSecurity({ auth: 'digest:user:password' as never }, {});
  expect(resolve).toThrow(expect.objectContaining({ code: 'invalid_argument' }));
});
