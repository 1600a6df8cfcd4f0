import { execFileSync } from 'node:child_process';
import * as crypto from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { beforeEach, describe, expect, jest, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';

const randomBytes = jest.fn<(count: number) => Buffer>();
jest.unstable_mockModule('node:crypto', () => ({ ...crypto, randomBytes }));
const { issueCertificate, issueAgentCertificate, createAuthority } = await import('../src/certificates.ts');

test.each(['0001', '0000', '80', 'ffff'])(
  'OpenSSL accepts a certificate whose random serial bytes are %s',
  async (drawn) => {
    randomBytes.mockImplementation((count) => Buffer.alloc(count, drawn, 'hex'));
    const authority = await createAuthority('ours');
    const { certificate: cert, key } = await issueCertificate('10.0.0.1', authority);
    createSecureContext({ cert, key });
    const read = new crypto.X509Certificate(cert);
    expect(read.verify(new crypto.X509Certificate(authority.certificate).publicKey)).toBe(true);
    expect(read.serialNumber).toMatch(new RegExp(`^[0-9a-f]+${drawn}$`, 'i'));
  },
);

describe('strict verification, as in Python 3.13,', () => {
  function verifyStrictly(authority: string, certificate: string): string {
    const file = join(temporaryDirectory(), 'ca.pem');
    writeFileSync(file, authority);
    const argv = ['verify', '-x509_strict', '-purpose', 'sslserver', '-CAfile', file];
    return execFileSync('openssl', argv, { input: certificate, encoding: 'utf8' }).trim();
  }

  beforeEach(() => void randomBytes.mockImplementation((count) => Buffer.alloc(count, 1)));

  test('accepts the certificates of hosts and agents', async () => {
    const authority = await createAuthority('ours');
    for (const { certificate } of [await issueCertificate('db1', authority), await issueAgentCertificate(authority)]) {
      expect(verifyStrictly(authority.certificate, certificate)).toBe('stdin: OK');
    }
  });

  test("accepts a certificate from an operator's authority with its own key identifier", async () => {
    const file = join(temporaryDirectory(), 'key.pem');
    const create = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=theirs -addext keyUsage=keyCertSign'.split(' ');
    const identifiers = ['-addext', 'subjectKeyIdentifier=0102', '-addext', 'authorityKeyIdentifier=none'];
    const theirs = execFileSync('openssl', [...create, ...identifiers, '-keyout', file], { stdio: 'pipe' }).toString();
    const { certificate } = await issueCertificate('db1', { certificate: theirs, key: readFileSync(file, 'utf8') });
    expect(verifyStrictly(theirs, certificate)).toBe('stdin: OK');
  });
});
