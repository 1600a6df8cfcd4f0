import { expect, test } from '@jest/globals';
import { parseSequence, sequenceSuffix, sortContenders } from '../src/contenders/sequence-order.ts';

test('sortContenders() orders sequential children by number, ignoring prefixes', () => {
  const children = [
    '_c_1-lock-0000000003',
    'count',
    '9f__lock__0000000001',
    '_c_0-__READ__0000000012',
    'latch-0000000002',
    'entry-12',
  ];
  expect(sortContenders(children)).toEqual([
    '9f__lock__0000000001',
    'latch-0000000002',
    '_c_1-lock-0000000003',
    '_c_0-__READ__0000000012',
  ]);
});

test('the sequence number is parsed from the zero-padded suffix', () => {
  expect([parseSequence('lock-0000000042'), sequenceSuffix('lock-0000000042')]).toEqual([42, '0000000042']);
});
