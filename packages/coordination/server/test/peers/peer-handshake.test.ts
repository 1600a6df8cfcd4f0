import { expect, test } from '@jest/globals';
import { PROTOCOL } from '@reeve/base';
import { CallerHandshake, HostHandshake, NONCE_BYTES } from '../../src/peers/peer-handshake.ts';

const LENGTH_BYTES = 4;
const params = {
  purpose: 'peer',
  secret: undefined,
  binding: Buffer.alloc(0),
  nonce: Buffer.alloc(NONCE_BYTES),
} as const;

test.each([
  [PROTOCOL - 1, { kind: 'refused', why: 'other_version' }],
  [PROTOCOL, { kind: 'known', peer: 2 }],
  [PROTOCOL + 1, { kind: 'refused', why: 'other_version' }],
])('a member that calls with protocol %i gets %j', (protocol, outcome) => {
  const caller = new CallerHandshake({ ...params, self: 1 }, 2);
  const hello = Buffer.from(caller.opening.subarray(LENGTH_BYTES));
  hello.writeInt32BE(protocol, 1 + 'reeve-member'.length);
  const step = new HostHandshake({ ...params, self: 2 }, () => undefined).take(hello);
  const answer = ('send' in step && step.send) || Buffer.alloc(0);
  expect(caller.take(answer.subarray(LENGTH_BYTES))).toMatchObject(outcome);
});
