import { once } from 'node:events';
import { copyFileSync, readFileSync, rmSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { createServer } from 'node:tls';
import { expect, test } from '@jest/globals';
import { atTestEnd, CertificateAuthority, temporaryDirectory } from '@reeve/testkit';
import { followTlsFiles, getSecureContext } from '../src/auth/tls.ts';
import { createClient } from '../src/client.ts';

const authority = new CertificateAuthority();

/** Returns TLS options that follow files with the certificate of `CN=old`. */
function followOldFiles(ca: string) {
  const directory = temporaryDirectory();
  const paths = { ca: join(directory, 'ca'), cert: join(directory, 'cert'), key: join(directory, 'key') };
  const { cert, key } = authority.issue({ subject: '/CN=old' });
  copyFileSync(ca, paths.ca);
  copyFileSync(cert, paths.cert);
  copyFileSync(key, paths.key);
  return { paths, tls: followTlsFiles(paths, (_, file) => readFileSync(file)) };
}

test('a running client connects with the authority and certificate that replaced its files', async () => {
  const own = authority.issue({ subject: '/CN=server' });
  const pems = { ca: readFileSync(authority.cert), cert: readFileSync(own.cert), key: readFileSync(own.key) };
  const server = createServer({ ...pems, requestCert: true }, (socket) => socket.on('error', () => {}));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  atTestEnd(() => void server.close());
  const { paths, tls } = followOldFiles(new CertificateAuthority('Other').cert);
  const next = authority.issue({ subject: '/CN=new' });
  const client = createClient({ servers: `127.0.0.1:${(server.address() as AddressInfo).port}`, tls });
  atTestEnd(() => client.close());
  copyFileSync(authority.cert, paths.ca);
  copyFileSync(next.cert, paths.cert);
  copyFileSync(next.key, paths.key);
  const [socket] = await once(server, 'secureConnection');
  expect(socket.getPeerCertificate().subject.CN).toBe('new');
});

test('getSecureContext() keeps the previous context while the files are missing or do not match', () => {
  const { paths, tls } = followOldFiles(authority.cert);
  const before = getSecureContext(tls);
  const next = authority.issue({ subject: '/CN=new' });
  rmSync(paths.cert);
  expect(getSecureContext(tls)).toBe(before);
  copyFileSync(next.cert, paths.cert);
  expect(getSecureContext(tls)).toBe(before);
  copyFileSync(next.key, paths.key);
  expect(getSecureContext(tls)).not.toBe(before);
});
