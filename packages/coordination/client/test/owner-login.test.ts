import { execFileSync } from 'node:child_process';
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { formatOwnerFile } from '@reeve/wire';
import { findOwnerCredentials } from '../src/auth/owner-login.ts';

const password = 'ab'.repeat(32);
const ENDS = { localAddress: '127.0.0.1', localPort: 0x9000, remoteAddress: '127.0.0.1', remotePort: 2181 };
const NONE = { reason: expect.stringContaining('REEVE_AUTH') };
const OWN_UID = process.geteuid?.() ?? 0;

function createFile(text = formatOwnerFile(password), name = 'owner.auth'): string {
  const file = join(temporaryDirectory(), name);
  writeFileSync(file, text);
  return file;
}

/** The line of /proc/net/tcp for the server's end of `ENDS`. */
const formatSocket = (uid: number, state = '01') =>
  `   1: 0100007F:0885 0100007F:9000 ${state} 00000000:00000000 00:00000000 00000000 ${uid} 0 1246 1\n`;

describe('findOwnerCredentials()', () => {
  test.each(['127.0.0.1:2181', '0.0.0.0:2181', ':::2181'])('binds the login to the dialled address for %s', (one) => {
    const found = findOwnerCredentials({ file: createFile(), addresses: [one] }, ENDS);
    expect(found).toEqual({ user: 'owner@127.0.0.1:2181', password });
  });

  test('gives no proof to another machine', () => {
    const ends = { ...ENDS, localAddress: '192.0.2.1', remoteAddress: '192.0.2.2' };
    expect(findOwnerCredentials({ file: createFile(), addresses: [':::2181'] }, ends)).toEqual(NONE);
  });

  test.each([
    ['of this user', formatSocket(OWN_UID), { user: 'owner', password }],
    ['of another user', formatSocket(OWN_UID + 1), NONE],
    ['that has closed its end', formatSocket(OWN_UID, '05'), NONE],
    ['beside a socket of this user', formatSocket(OWN_UID) + formatSocket(OWN_UID + 1), NONE],
    ['of an unknown user', '', NONE],
  ])('decides about a proxy %s', (_whose, table, expected) => {
    const offer = { file: createFile(), addresses: ['127.0.0.1:2182', '::1:2181'] };
    expect(findOwnerCredentials(offer, ENDS, () => table)).toEqual(expected);
  });

  test('reads nothing but a regular file with the name and the format of a credential', () => {
    const [link, pipe] = [join(temporaryDirectory(), 'owner.auth'), join(temporaryDirectory(), 'owner.auth')];
    symlinkSync(createFile(), link);
    execFileSync('mkfifo', [pipe]);
    const others = [createFile(undefined, 'other.auth'), createFile('sasl:owner:short\n'), `/${createFile()}`];
    for (const file of [link, pipe, ...others, ''])
      expect(findOwnerCredentials({ file, addresses: ['127.0.0.1:2181'] }, ENDS)).toEqual(NONE);
  });
});
