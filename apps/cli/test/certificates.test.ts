import * as crypto from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { expect, jest, test } from '@jest/globals';

const randomBytes = jest.fn<(count: number) => Buffer>();
jest.unstable_mockModule('node:crypto', () => ({ ...crypto, randomBytes }));
const { issueCertificate, createAuthority } = await import('../src/cluster/certificates.ts');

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
