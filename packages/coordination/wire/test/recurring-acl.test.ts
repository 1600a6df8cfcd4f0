import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { type Acl, aclList, type Codec, Reader, recurringAcl, WireError, Writer } from '../src/index.ts';

const identities = fc.record({ scheme: fc.constantFrom('world', 'digest', 'x509'), id: fc.string({ unit: 'binary' }) });
const lists = fc.array(fc.record({ perms: fc.integer({ min: 0, max: 31 }), id: identities }), { maxLength: 4 });

function encode(codec: Codec<readonly Acl[]>, list: readonly Acl[]): Buffer {
  const writer = new Writer();
  codec.encode(writer, list);
  return writer.take();
}

/** Returns the list and the number of bytes after it, or `invalid`. */
function decode(codec: Codec<readonly Acl[]>, bytes: Buffer): unknown {
  const reader = new Reader().reset(bytes);
  try {
    return [codec.decode(reader), reader.remaining];
  } catch (error) {
    if (error instanceof WireError) return 'invalid';
    throw error;
  }
}

function listOf(id: string): Acl[] {
  return [{ perms: 1, id: { scheme: 'sasl', id } }];
}

describe('recurringAcl', () => {
  test('decodes like aclList, whatever is cached, also with a changed byte or a missing end', async () => {
    await fc.assert(
      fc.property(lists, fc.nat(), fc.nat(255), (list, at, byte) => {
        const whole = Buffer.concat([encode(aclList, list), Buffer.from('rest')]);
        const changed = Buffer.from(whole).fill(byte, at % whole.length, (at % whole.length) + 1);
        for (const bytes of [whole, changed, whole.subarray(0, at % whole.length), whole, changed]) {
          expect(decode(recurringAcl, bytes)).toEqual(decode(aclList, bytes));
        }
      }),
      { numRuns: 500 },
    );
  });

  test('returns the same array for equal bytes, unless the list is very large', () => {
    const read = (id: string) => recurringAcl.decode(new Reader().reset(encode(aclList, listOf(id))));
    expect(read('ada')).toBe(read('ada'));
    const long = 'x'.repeat(10_000);
    expect(read(long)).not.toBe(read(long));
    expect(read(long)).toEqual(listOf(long));
  });

  test('encodes a deeply frozen list like aclList, each time', () => {
    const list = Object.freeze([Object.freeze({ perms: 1, id: Object.freeze({ scheme: 'sasl', id: 'ada' }) })]);
    const expected = encode(aclList, list);
    expect([encode(recurringAcl, list), encode(recurringAcl, list)]).toEqual([expected, expected]);
  });

  test('encodes the current content of a list that is only partly frozen', () => {
    const id = { scheme: 'sasl', id: 'ada' };
    const list = Object.freeze([Object.freeze({ perms: 1, id })]);
    encode(recurringAcl, list);
    id.id = 'bob';
    expect(encode(recurringAcl, list)).toEqual(encode(aclList, listOf('bob')));
  });
});
