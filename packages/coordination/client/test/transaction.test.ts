import { expect, test } from '@jest/globals';
import { type Codec, ops, Writer } from '@reeve/wire';
import { Chroot } from '../src/chroot.ts';
import type { TransactionPart } from '../src/index.ts';
import { encodedBytes, wirePart } from '../src/transaction.ts';

const acl = [{ perms: 31, id: { scheme: 'digest', id: 'zoë:hash' } }];

function encode(parts: readonly unknown[]) {
  const writer = new Writer();
  (ops.multi.request as Codec<unknown>).encode(writer, parts);
  return writer.length;
}

test.each<TransactionPart>([
  { op: 'create', path: '/ä', data: Buffer.from('data') },
  { op: 'create', path: '/a', data: null, mode: 'persistent_with_ttl', ttlMs: 1 },
  { op: 'setData', path: '/a', data: Buffer.from('data') },
  { op: 'delete', path: '/a' },
  { op: 'check', path: '/a', version: 3 },
])('encodedBytes() equals the size of $op on the wire, with chroot and ACL', (part) => {
  const wire = wirePart(part, { chroot: new Chroot('/root'), aclOf: () => acl });
  expect(encodedBytes(wire)).toBe(encode([wire]) - encode([]));
});
