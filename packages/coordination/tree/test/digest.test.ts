import { describe, expect, jest, test } from '@jest/globals';
import type { Tree, Znode } from '@reeve/tree';
import { type SessionId, Span } from '@reeve/wire';
import * as fc from 'fast-check';
import { readOnlyList } from '../src/access/access-list.ts';
import { ZnodeStore } from '../src/store/znode-store.ts';
import { anyWrite, type Step, step } from './arbitrary.ts';
import { copyOf, create, remove, Workbench } from './requests.ts';

const steps = fc.array(step(anyWrite), { maxLength: 40 });

function play(bench: Workbench, what: Step): void {
  if (what.kind === 'write') bench.propose(what.write, { session: what.session, identities: [] });
  else bench.session(what.session, what.kind);
  bench.commit();
}

function digestOf(tree: Tree): string | undefined {
  return tree.beginDigest().advance(Number.POSITIVE_INFINITY);
}

function withData(data: Buffer): Tree {
  const bench = new Workbench();
  bench.do(create('/a'));
  bench.do(create('/a/b', { data }));
  return bench.tree;
}

/** Flips a bit of the data of /a/b without a write. */
function damageMemory(tree: Tree): void {
  const contentView = jest.spyOn(ZnodeStore.prototype, 'contentView');
  digestOf(tree);
  const { view, end } = (contentView.mock.contexts[0] as ZnodeStore).contentView((tree.get('/a/b') as Znode).id);
  contentView.mockRestore();
  view.setUint8(end, view.getUint8(end) ^ 1);
}

describe('TreeDigest', () => {
  test('describes the tree at its zxid, whatever changes while it is computed', async () => {
    await fc.assert(
      fc.property(steps, steps, fc.array(fc.nat({ max: 5 }), { maxLength: 40 }), (before, during, pace) => {
        const bench = new Workbench();
        for (const what of before) play(bench, what);
        const expected = digestOf(copyOf(bench.tree));
        const running = bench.tree.beginDigest();
        const rest = [...during];
        let digest: string | undefined;
        for (let turn = 0; digest === undefined; turn += 1) {
          for (const what of rest.splice(0, pace[turn] ?? 0)) play(bench, what);
          digest = running.advance(1);
        }
        expect(digest).toBe(expected);
      }),
    );
  });

  test('leaves out a new znode that has the id of a deleted one', () => {
    const bench = new Workbench();
    bench.do(create('/a'));
    bench.do(create('/b'));
    bench.do(remove('/a'));
    const expected = digestOf(copyOf(bench.tree));
    const running = bench.tree.beginDigest();
    bench.do(create('/c'));
    bench.do(remove('/b'));
    bench.do(create('/d'));
    expect(running.advance(Number.POSITIVE_INFINITY)).toBe(expected);
  });

  test('changes with any one bit of the data', async () => {
    const length = fc.oneof(fc.integer({ min: 1, max: 40 }), fc.integer({ min: 60_000, max: 70_000 }));
    await fc.assert(
      fc.property(length, fc.nat(), (bytes, bit) => {
        const flipped = Buffer.alloc(bytes, 'x');
        flipped[(bit >>> 3) % bytes] = 0x78 ^ (1 << (bit & 7));
        expect(digestOf(withData(flipped))).not.toBe(digestOf(withData(Buffer.alloc(bytes, 'x'))));
      }),
    );
  });

  test('differs from the digest of a copy if the memory was damaged before the copy was made', () => {
    const tree = withData(Buffer.from('intact'));
    damageMemory(tree);
    expect(digestOf(copyOf(tree))).not.toBe(digestOf(tree));
  });

  test('tells damaged memory from any sequence of writes', async () => {
    await fc.assert(
      fc.property(steps, (all) => {
        const bench = new Workbench();
        for (const what of all) play(bench, what);
        expect([bench.tree, copyOf(bench.tree)].map((tree) => tree.hasDamagedMemory())).toEqual([false, false]);
      }),
    );
    const tree = withData(Buffer.from('intact'));
    damageMemory(tree);
    expect(tree.hasDamagedMemory()).toBe(true);
  });

  test('shows damage to a znode that has been overwritten since', () => {
    const [damaged, intact] = [withData(Buffer.from('intact')), withData(Buffer.from('intact'))];
    damageMemory(damaged);
    for (const tree of [damaged, intact]) tree.replaceData(tree.get('/a/b') as Znode, null);
    expect(digestOf(damaged)).not.toBe(digestOf(intact));
  });

  const fields = ['mzxid', 'mtimeMs', 'pzxid', 'version', 'aversion', 'creates'] as const;
  const damages: [string, (tree: Tree, znode: Znode) => unknown][] = [
    ...fields.map((field): (typeof damages)[number] => [field, (_, znode) => (znode[field] += 1)]),
    ['the ACL', (_, znode) => (znode.acl = readOnlyList)],
    ['null instead of empty data', (tree, znode) => tree.replaceData(znode, null)],
    ['a trailing zero', (tree, znode) => tree.replaceData(znode, Span.of(Buffer.alloc(1)))],
    ['a missing znode', (tree, znode) => tree.remove(znode, '/a/b')],
    ['a session', (tree) => tree.sessions.set('00000000000000ab' as SessionId, 4000)],
  ];
  test.each(damages)('changes with %s', (_, damage) => {
    const tree = withData(Buffer.alloc(0));
    const intact = digestOf(tree);
    damage(tree, tree.get('/a/b') as Znode);
    expect(digestOf(tree)).not.toBe(intact);
  });

  test('is the same in every release', () => {
    expect(digestOf(withData(Buffer.from('reeve')))).toMatchInlineSnapshot(`"00046338a5fc"`);
  });
});
