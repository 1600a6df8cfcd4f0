import { expect, test } from '@jest/globals';
import { findExpiry } from '@reeve/base/certificates';
import { ensembleView, listCertificateProblems, memberView } from '@reeve/console/ensemble';
import { createAuthority, issueCertificate } from '../src/certificates.ts';

const DAY_MS = 86_400_000;

test('the certificates of "reeve init" are quiet until 30 days before they expire', async () => {
  const authority = await createAuthority('Reeve CA');
  const { certificate, key } = await issueCertificate('db1', authority);
  const expiry = findExpiry('tls.pem', `\uFEFF${key}${certificate}`.replaceAll('\n', '\r\n'));
  const others = [expiry, findExpiry('ca.pem', authority.certificate)].flatMap((one) =>
    one === undefined ? [] : { ...one, holder: 'db1' },
  );
  const expiresAt = expiry?.expiresAt ?? 0;
  const times = [Date.now(), expiresAt - 31 * DAY_MS, expiresAt - 29 * DAY_MS, expiresAt];
  expect(times.map((now) => listCertificateProblems({ others }, now).map(({ hasExpired }) => hasExpired))).toEqual([
    [],
    [],
    [false, false],
    [true, true],
  ]);
});

test('listCertificateProblems() lists a certificate once, with each host and file, and leaves the ensemble whole', () => {
  const expiry = { source: '/etc/reeve/ca.pem', subject: 'CN=CA', expiresAt: DAY_MS, warnAt: 0 };
  const line = `Certificate: ${JSON.stringify(expiry)}\n`;
  const ensemble = ensembleView([
    memberView('a:1', `Mode: leader\n${line}`, undefined),
    memberView('b:1', `Mode: follower\n${line}`, undefined),
  ]);
  const places = 'coordinator a:1, /etc/reeve/ca.pem; coordinator b:1, /etc/reeve/ca.pem';
  expect([ensemble.status, listCertificateProblems({ ensemble }, 1)]).toEqual([
    'whole',
    [{ message: `Certificate CN=CA expires at 1970-01-02 00:00 UTC (${places})`, hasExpired: false }],
  ]);
});
