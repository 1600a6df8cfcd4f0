import { describe, expect, test } from '@jest/globals';
import { OPEN_ACL, type Stat } from '@reeve/wire';
import { CopiedZnodes } from '../src/copied-znodes.ts';
import { fingerprint } from '../src/fingerprint.ts';
import { Scope, type ScopeOptions } from '../src/scope.ts';
import { nextSequenceNumber } from '../src/side.ts';

const whole: ScopeOptions = { path: '/', exclude: [], quotas: 'left_out', root: 'server' };
const stat: Stat = {
  ...{ czxid: 1, mzxid: 1, ctime: 0, mtime: 0, version: 0, cversion: 0, aversion: 0 },
  ...{ ephemeralOwner: '0000000000000000' as Stat['ephemeralOwner'], dataLength: 0, numChildren: 0, pzxid: 1 },
};

describe('the scope of a migration', () => {
  test.each([
    ['everything except /zookeeper', whole, ['/a', '/zookeeper-x'], ['/zookeeper', '/zookeeper/quota/a']],
    ['everything except excluded subtrees', { ...whole, exclude: ['/a'] }, ['/ab'], ['/a', '/a/b']],
    ['quotas on request', { ...whole, quotas: 'copied' }, ['/zookeeper/quota/a'], ['/zookeeper', '/zookeeper/config']],
    ['a znode named zookeeper under a chroot', { ...whole, root: 'chroot' }, ['/zookeeper/quota'], []],
  ] as const)('is %s', (_, options, included, excluded) => {
    const scope = new Scope(options as ScopeOptions);
    expect(included.filter((path) => !scope.includes(path))).toEqual([]);
    expect(excluded.filter((path) => scope.includes(path))).toEqual([]);
  });

  test('includes only its own quotas, and leaves their usage to the server', () => {
    const scope = new Scope({ ...whole, path: '/a', quotas: 'copied' });
    expect(scope.roots).toEqual(['/a', '/zookeeper/quota/a']);
    expect(scope.includes('/zookeeper/quota/b')).toBe(false);
    expect(scope.isServerManaged('/zookeeper/quota/a/zookeeper_stats')).toBe(true);
    expect(scope.isServerManaged('/a/zookeeper_stats')).toBe(false);
  });
});

test('branches() returns whole subtrees, children first', () => {
  const copied = new CopiedZnodes();
  for (const path of ['/', '/a', '/ab', '/a/b', '/a/b/c', '/d']) copied.add(path, stat);
  expect(copied.branches(new Set(['/a', '/d']))).toEqual(['/a/b/c', '/a/b', '/a', '/d']);
  expect(copied.branches(new Set())).toEqual([]);
});

test.each([
  [{ cversion: -1, numChildren: 1 }, 0],
  [{ cversion: 12, numChildren: 0 }, 6],
  [{ cversion: 15, numChildren: 9 }, 12],
])('the next sequence number of %j is %d', (counts, next) => {
  expect(nextSequenceNumber({ ...stat, ...counts })).toBe(next);
});

test('fingerprint() distinguishes null from empty data, and ignores ACL order', () => {
  const reader = { perms: 1, id: { scheme: 'ip', id: '10.0.0.1' } };
  const print = (data: Buffer | null, acl = [...OPEN_ACL, reader]) => fingerprint({ data, acl });
  expect(print(null).data).not.toBe(print(Buffer.alloc(0)).data);
  expect(print(null, [reader, ...OPEN_ACL])).toEqual(print(null));
});
