import type { LookupAddress, lookup } from 'node:dns';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { expect, test } from '@jest/globals';
import { atTestEnd } from '@reeve/testkit';
import { NameAddresses } from '../src/name-addresses.ts';

const families = (addresses: readonly string[]): LookupAddress[] =>
  addresses.map((address) => ({ address, family: address.includes(':') ? 6 : 4 }));

/** Creates `NameAddresses` whose successive DNS lookups return `answers`. */
function nameWith(answers: readonly (readonly string[])[]) {
  let asked = 0;
  const ask = (_name: string, _options: unknown, done: (error: null, found: LookupAddress[]) => void) => {
    done(null, families(answers[asked % answers.length] ?? []));
    asked += 1;
  };
  return new NameAddresses(ask as typeof lookup);
}

function firstOf(addresses: NameAddresses): string {
  let first = '';
  addresses.lookup('zk.test', {}, (_error, address) => {
    first = String(address);
  });
  return first;
}

test.each([
  [
    'regardless of DNS order',
    [
      ['a', 'b', 'c'],
      ['c', 'b', 'a'],
      ['b', 'a', 'c'],
    ],
    ['a', 'c', 'b', 'a', 'c', 'b'],
  ],
  [
    'new addresses first',
    [
      ['a', 'b'],
      ['a', 'b'],
      ['a', 'b', 'c'],
    ],
    ['a', 'b', 'c'],
  ],
  ['skipping removed addresses', [['a', 'b'], ['b'], ['b']], ['a', 'b', 'b']],
])('NameAddresses rotates through all addresses: %s', (_what, answers, turns) => {
  const addresses = nameWith(answers);
  expect(turns.map(() => firstOf(addresses))).toEqual(turns);
});

test('a failed DNS lookup fails the socket', async () => {
  const error = Object.assign(new RangeError('unknown'), { code: 'ENOTFOUND' });
  const ask = (_name: string, _options: unknown, done: (error: Error, found: undefined) => void) =>
    done(error, undefined);
  const socket = connect({ host: 'zk.test', port: 1, lookup: new NameAddresses(ask as typeof lookup).lookup });
  await expect(once(socket, 'connect')).rejects.toMatchObject({ code: 'ENOTFOUND' });
});

test('an address that the socket fell back to counts as tried', async () => {
  const server = createServer((socket) => socket.end()).listen(0, '127.0.0.2');
  await once(server, 'listening');
  atTestEnd(() => void server.close());
  const addresses = nameWith([['127.0.0.3', '127.0.0.2', '127.0.0.1']]);
  const { port } = server.address() as AddressInfo;
  const socket = connect({ host: 'zk.test', port, lookup: addresses.lookup });
  await once(socket, 'connect');
  addresses.markTried(socket.remoteAddress as string);
  socket.destroy();
  expect(addresses.count).toBe(3);
  expect(firstOf(addresses)).toBe('127.0.0.1');
});
