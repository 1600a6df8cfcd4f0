import { readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { silent } from '@reeve/base';
import { fetchFromHost } from '@reeve/task-store/fleets';
import { atTestEnd, CertificateAuthority } from '@reeve/testkit';
import { chooseCertificate } from '../src/listen-security.ts';
import { sendText, TokenServer } from '../src/token-server.ts';

const REMOTE = '192.0.2.1';

function issue(hosts: string) {
  const authority = new CertificateAuthority();
  const { cert, key } = authority.issue({ subject: '/CN=test', hosts });
  return { ca: readFileSync(authority.cert), cert: readFileSync(cert), key: readFileSync(key) };
}

test('chooseCertificate() allows plain HTTP only without TLS, on loopback, or on request', () => {
  expect([
    chooseCertificate(REMOTE, {}),
    chooseCertificate('127.0.0.1', { tls: {} }),
    chooseCertificate(REMOTE, { tls: {}, listenCertificate: 'plain' }),
  ]).toEqual([undefined, undefined, undefined]);
  const [own, other] = [issue('DNS:a'), issue('DNS:b\nextendedKeyUsage=clientAuth')];
  expect(chooseCertificate(REMOTE, { tls: own })).toEqual({ certificate: own, name: 'a' });
  expect(() => chooseCertificate(REMOTE, { tls: { ca: own.ca } })).toThrow(
    /no certificate.*--listen-cert.*--listen-plain/,
  );
  expect(() => chooseCertificate(REMOTE, { tls: other })).toThrow(/only for clients/);
  expect(() => chooseCertificate(REMOTE, { tls: { ...own, key: other.key } })).toThrow(/unusable/);
});

test.each([
  ['IP:127.0.0.1', 'https://127.0.0.1:'],
  ['DNS:workers.example', 'https://workers.example@127.0.0.1:'],
  ['DNS:*.pods.example', 'https://any.pods.example@127.0.0.1:'],
  ['IP:2001:db8::1', 'https://2001%3ADB8'],
])('TokenServer serves TLS with a certificate for %s, which fetchFromHost() verifies', async (hosts, prefix) => {
  const { ca, ...listenCertificate } = issue(hosts);
  const server = new TokenServer({
    ...{ host: '127.0.0.1', port: 0, listenCertificate, logger: silent, token: () => 'token' },
    answer: ({ response }) => sendText(response, 200, 'log'),
  });
  await server.start();
  atTestEnd(() => server.stop());
  expect(server.address.slice(0, prefix.length)).toBe(prefix);
  const get = (address: string, trusted = ca) =>
    fetchFromHost(`${address}/`, { token: 'token', tls: { ca: trusted }, signal: new AbortController().signal });
  expect(await (await get(server.address)).text()).toBe('log');
  await expect(get(server.address, issue(hosts).ca)).rejects.toThrow(/certificate/);
  if (hosts !== 'IP:127.0.0.1')
    await expect(get(`https://other.example@${new URL(server.address).host}`)).rejects.toThrow(/altnames/);
});
