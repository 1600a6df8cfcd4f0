import { expect, test } from '@jest/globals';
import { withOwners } from '../../src/auth/tokens/key-owners.ts';
import { findKeyFault } from '../../src/auth/tokens/key-rules.ts';

test.each<[Partial<Parameters<typeof findKeyFault>[0]>, string]>([
  [{ name: 'my key' }, 'Invalid name "my key"'],
  [{ may: [] }, 'at least one right'],
  [{ may: ['read', 'reveal'] }, 'together with "payloads"'],
  [{ may: ['commands'] }, 'together with "submit"'],
  [{ may: ['admin'], queues: ['mail'] }, 'cannot be limited to queues'],
  [{ queues: [] }, 'Name 1 to 100 queues'],
  [{ queues: ['mail', 'a b'] }, 'Invalid queue name "a b"'],
])('findKeyFault() refuses %j', (wanted, message) => {
  expect(findKeyFault({ name: 'ci', may: ['read'], ...wanted })).toContain(message);
});

test('withOwners() follows the creators of keys that record no owner', () => {
  const keys = withOwners<{ name: string; createdAt: number; createdBy: string; owner?: readonly string[] }>([
    { name: 'laptop', createdAt: 1, createdBy: 'ada@example.com', owner: ['grace'] },
    { name: 'child', createdAt: 2, createdBy: 'laptop' },
    { name: 'grandchild', createdAt: 3, createdBy: 'child' },
    { name: 'bob', createdAt: 4, createdBy: 'bob' },
    { name: 'by-link', createdAt: 5, createdBy: 'the console' },
  ]);
  expect(keys.map(({ owner }) => owner?.[0])).toEqual([
    'grace',
    'ada@example.com',
    'ada@example.com',
    'bob',
    undefined,
  ]);
});
