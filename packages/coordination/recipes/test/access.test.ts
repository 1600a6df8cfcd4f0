import { expect, test } from '@jest/globals';
import { holdsLock, lastWriterBefore, parseAccess } from '../src/locks/access.ts';

const held = (contenders: readonly string[]) => contenders.filter((_, at) => holdsLock(contenders, at));

test.each([
  { who: 'the first, when it wants it alone', contenders: ['a-lock-0000000001', 'b-__READ__0000000002'], count: 1 },
  {
    who: 'all readers before the first writer',
    contenders: ['a-__READ__0000000001', 'b__rlock__0000000002', 'c-lock-0000000003', 'd-__READ__0000000004'],
    count: 2,
  },
  {
    who: 'a writer and its own downgraded reader',
    contenders: ['a-__READ__0000000001', 'b-__WRIT__0000000001', 'c-__READ__0000000002'],
    count: 2,
  },
])('a lock is held by $who', ({ contenders, count }) => {
  expect(held(contenders)).toEqual(contenders.slice(0, count));
});

test('a reader is blocked by the last earlier writer, whatever its name prefix', () => {
  const contenders = ['a-__WRIT__0000000001', 'b-lock-0000000002', 'c-__READ__0000000003', 'd-__READ__0000000004'];
  expect([lastWriterBefore(contenders, 3), parseAccess(contenders[3] as string)]).toEqual([
    'b-lock-0000000002',
    'read',
  ]);
});
