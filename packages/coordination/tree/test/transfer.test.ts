import { describe, expect, test } from '@jest/globals';
import { type Acl, type Identity, NO_SESSION, Span } from '@reeve/wire';
import { openList, sharedList } from '../src/access/access-list.ts';
import { apply, replayObserver } from '../src/apply.ts';
import { Pending } from '../src/pending.ts';
import { buildRestoreMarker, prepareRestoreFinish, RESTORE_MARKER_TIME_MS } from '../src/restore-marker.ts';
import { TreeReceiver, TreeSender } from '../src/transfer.ts';
import { Tree } from '../src/tree.ts';
import type { Txn } from '../src/txn.ts';

const ADA: Identity = { scheme: 'sasl', id: 'ada' };
const WORLD: Identity = { scheme: 'world', id: 'anyone' };
const [READ, ADMIN] = [1, 16];

function commit(tree: Tree, txn: Txn, { sender, timeMs = 5 }: { sender?: TreeSender; timeMs?: number } = {}): void {
  const origin = { session: NO_SESSION, xid: 0, timeMs, zxid: tree.lastZxid + 1 };
  apply(tree, origin, txn, replayObserver);
  sender?.record(origin, txn);
}

function create(path: string, bytes: number, acl?: readonly Acl[]): Txn {
  const data = Span.of(Buffer.alloc(bytes, path));
  return {
    kind: 'create',
    path,
    data,
    acl: acl ? sharedList(acl) : openList,
    lifetime: 'persistent',
    ttlMs: 0,
    parentCreates: 1,
  };
}

function contents(tree: Tree): unknown {
  const rows = [...tree.znodes()].map((znode) => [tree.path(znode), [znode.data, znode.mzxid, znode.version]]);
  return { zxid: tree.lastZxid, znodes: Object.fromEntries(rows) };
}

function filledTree(): Tree {
  const tree = new Tree();
  for (let i = 0; i < 40; i += 1) commit(tree, create(`/n${i}`, i === 7 ? 1_000_000 : 70_000));
  return tree;
}

describe('a transfer', () => {
  test('copies a changing tree as of one zxid', () => {
    const tree = filledTree();
    const [sender, receiver] = [new TreeSender(tree, []), new TreeReceiver()];
    const states = new Map<number, unknown>();
    let copy: Tree | undefined;
    for (let round = 0; copy === undefined; round += 1) {
      states.set(tree.lastZxid, contents(tree));
      copy = receiver.take(sender.read() as Buffer);
      const data = Span.of(Buffer.from(`round ${round}`));
      for (const path of ['/n0', '/n20'])
        commit(tree, { kind: 'set_data', path, data, version: round + 1 }, { sender });
      commit(tree, { kind: 'delete', path: `/n${39 - round}` }, { sender });
      commit(tree, create(`/new${round}`, 10), { sender });
    }
    expect([sender.isOver, copy.lastZxid > 50]).toEqual([true, true]);
    expect(contents(copy)).toEqual(states.get(copy.lastZxid));
  });

  const hashed: Identity = { scheme: 'digest', id: 'bob:hash' };
  test.each([
    ['READ and ADMIN', [{ perms: READ | ADMIN, id: ADA }], [ADA], true],
    ['the super user', [{ perms: READ, id: hashed }], [{ scheme: 'super', id: '' }], true],
    ['anyone, if the znode is public', [{ perms: READ, id: WORLD }], [], true],
    ['another identity', [{ perms: READ | ADMIN, id: ADA }], [hashed], false],
    ['READ alone', [{ perms: READ, id: ADA }], [ADA], false],
    ['ADMIN alone', [{ perms: ADMIN, id: ADA }], [ADA], false],
    [
      'anyone, if a public ACL has a password hash',
      [
        { perms: READ, id: WORLD },
        { perms: 31, id: hashed },
      ],
      [],
      false,
    ],
  ])('is authorized or not for %s', (_, acl, identities, isAllowed) => {
    const tree = new Tree();
    commit(tree, create('/guarded', 1, acl));
    expect(new TreeSender(tree, identities).read()).toEqual(isAllowed ? expect.any(Buffer) : 'no_auth');
  });

  test('fails as soon as a znode is protected from its reader', () => {
    const tree = filledTree();
    const sender = new TreeSender(tree, []);
    sender.read();
    const acl = sharedList([{ perms: 31, id: ADA }]);
    commit(tree, { kind: 'multi', parts: [{ kind: 'set_acl', path: '/n39', acl, version: 1 }] }, { sender });
    expect(sender.read()).toBe('no_auth');
  });

  test('fails instead of buffering without limit for a slow reader', () => {
    const tree = new Tree();
    const sender = new TreeSender(tree, []);
    const txn = { kind: 'set_data', path: '/', data: Span.of(Buffer.alloc(1_000_000)), version: 1 } as const;
    for (let i = 0; i < 70; i += 1) commit(tree, txn, { sender });
    expect(sender.read()).toBe('throttled_op');
  });
});

describe('prepareRestoreFinish()', () => {
  function marked(timeMs: number): Tree {
    const tree = new Tree();
    commit(tree, create('/žluť', 9));
    commit(tree, buildRestoreMarker(tree, ['/žluť', '/gone']), { timeMs });
    return tree;
  }

  test('raises the versions with the zxid, keeps the data, and runs once', () => {
    const tree = marked(RESTORE_MARKER_TIME_MS);
    const before = tree.get('/žluť')?.data;
    commit(tree, prepareRestoreFinish(new Pending(tree), tree, 2 ** 53 - 1) as Txn);
    expect([tree.get('/žluť')?.version, tree.get('/žluť')?.data]).toEqual([2 ** 31 - 1, before]);
    expect(prepareRestoreFinish(new Pending(tree), tree, 9)).toBeUndefined();
  });

  test('ignores a marker that a client has created', () => {
    const tree = marked(5);
    expect(prepareRestoreFinish(new Pending(tree), tree, 9)).toBeUndefined();
  });
});
