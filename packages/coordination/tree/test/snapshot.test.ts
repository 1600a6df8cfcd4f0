import { describe, expect, test } from '@jest/globals';
import { SnapshotLoader, Tree, takeSnapshot } from '@reeve/tree';
import { Reader, ustring, vector, Writer } from '@reeve/wire';
import * as fc from 'fast-check';
import { anyWrite, type Step, step } from './arbitrary.ts';
import { contents, create, replay, setData, Workbench } from './requests.ts';

const happenings = (max: number): fc.Arbitrary<Step[]> => fc.array(step(anyWrite), { maxLength: max });

function play(bench: Workbench, what: Step): void {
  if (what.kind === 'write') bench.propose(what.write, { session: what.session, identities: [] });
  else bench.session(what.session, what.kind);
  bench.commit();
}

/** Builds the end record for these counts. */
function endOf(counts: { sessions: number; acls: number; znodes: number }): Buffer {
  const writer = new Writer();
  for (const word of [4, counts.sessions, counts.acls, counts.znodes]) writer.int(word);
  return writer.take();
}

function load(slices: Iterable<Buffer>): Tree {
  const tree = new Tree();
  const loader = new SnapshotLoader(tree);
  for (const slice of slices) loader.take(slice);
  loader.finish();
  return tree;
}

const changingTree = fc.record({
  before: happenings(30),
  during: happenings(30),
  pace: fc.array(fc.nat({ max: 4 }), { maxLength: 60 }),
});

/** Takes a snapshot while `pace` writes happen after each slice, and replays the log over it. */
function restoreChangingTree({ before, during, pace }: { before: Step[]; during: Step[]; pace: number[] }) {
  const bench = new Workbench();
  for (const what of before) play(bench, what);
  const snapshot = takeSnapshot(bench.tree, 1);
  const rest = [...during];
  const slices: Buffer[] = [];
  for (const slice of snapshot.slices) {
    slices.push(Buffer.from(slice));
    for (const what of rest.splice(0, pace[slices.length] ?? 0)) play(bench, what);
  }
  const { lastZxidSeen } = snapshot;
  expect(lastZxidSeen()).toBe(bench.tree.lastZxid);
  for (const what of rest) play(bench, what);
  const restored = load(slices);
  replay(
    restored,
    bench.log.filter(({ zxid }) => zxid > snapshot.zxid),
  );
  return { bench, restored };
}

describe('snapshot', () => {
  test('of an idle tree contains all of it', async () => {
    await fc.assert(
      fc.property(happenings(40), (history) => {
        const bench = new Workbench();
        for (const what of history) play(bench, what);
        expect(contents(load(takeSnapshot(bench.tree).slices))).toEqual(contents(bench.tree));
      }),
    );
  });

  test('keeps children in the order of their creation, although their ids were reused', () => {
    const bench = new Workbench();
    const write = (one: Parameters<Workbench['propose']>[0]) => {
      bench.propose(one);
      bench.commit();
    };
    for (const name of ['', '/a', '/b', '/c']) write(create(`/p${name}`));
    write({ op: 'delete', request: { path: '/p/a', version: -1 } });
    write(create('/p/d'));
    const loaded = load(takeSnapshot(bench.tree).slices);
    expect([...(loaded.get('/p')?.childNames() ?? [])]).toEqual(['b', 'c', 'd']);
  });

  test('of a changing tree matches that tree after the log is replayed', async () => {
    await fc.assert(
      fc.property(changingTree, (run) => {
        const { bench, restored } = restoreChangingTree(run);
        expect(contents(restored)).toEqual(contents(bench.tree));
      }),
      { numRuns: 300 },
    );
  });

  test('lists the same children as changed since a zxid as their stats show, like the tree that it was taken of', async () => {
    const listChanged = (tree: Tree, path: string, since: number) => {
      const writer = new Writer();
      tree.get(path)?.writeChangedChildNames(writer, since);
      return vector(ustring).decode(new Reader().reset(writer.take()));
    };
    await fc.assert(
      fc.property(changingTree, fc.nat({ max: 20 }), (run, age) => {
        const { bench, restored } = restoreChangingTree(run);
        const since = bench.log.at(-1 - age)?.zxid ?? 0;
        for (const tree of [bench.tree, restored]) {
          for (const parent of tree.znodes()) {
            const changed = tree
              .znodes()
              .filter(({ parentId, mzxid, pzxid }) => parentId === parent.id && Math.max(mzxid, pzxid) >= since)
              .map((child) => tree.path(child).split('/').at(-1));
            expect(listChanged(tree, tree.path(parent), since).toSorted()).toEqual(changed.toArray().sort());
          }
        }
      }),
      { numRuns: 300 },
    );
  });

  test('finishes even if znodes are created as fast as they are written', () => {
    const bench = new Workbench();
    let slices = 0;
    for (const _ of takeSnapshot(bench.tree, 1).slices) {
      slices += 1;
      bench.do(create(`/n${slices}`));
      bench.do(create(`/m${slices}`));
    }
    expect(slices).toBeLessThan(10);
  });

  test('loads when a parent was deleted after its children were written', () => {
    const bench = new Workbench();
    // The parent gets the highest id, so it is written last.
    bench.do(create('/spare'));
    for (const name of ['/parent', '/parent/child']) bench.do(create(name));
    const children = Array.from({ length: 150_000 }, (_, i) => `/parent/child/${i}`);
    for (const path of children) bench.do(create(path));
    const snapshot = takeSnapshot(bench.tree, 1);
    const slices: Buffer[] = [];
    for (const slice of snapshot.slices) slices.push(Buffer.from(slice));
    const withoutParent = slices.filter((slice) => !slice.includes('parent'));
    expect(withoutParent).toHaveLength(slices.length - 1);
    const tree = new Tree();
    const loader = new SnapshotLoader(tree);
    for (const slice of withoutParent.slice(0, -1)) loader.take(slice);
    loader.take(endOf({ sessions: 0, acls: 2, znodes: bench.tree.size - 1 }));
    loader.finish();
    expect(tree.get('/spare')).toBeDefined();
    expect(tree.size).toBe(bench.tree.size - 2 - children.length);
  });

  test('throws at any slice once another snapshot is loaded into its tree', () => {
    const whole = Array.from(takeSnapshot(new Workbench().tree).slices, (slice) => Buffer.from(slice));
    for (let loadedAfter = 0; ; loadedAfter += 1) {
      const bench = new Workbench();
      for (let i = 0; i < 5; i += 1) bench.do(create(`/n${i}`));
      const { slices, lastZxidSeen } = takeSnapshot(bench.tree, 1);
      const iterator = slices[Symbol.iterator]();
      for (let taken = 0; taken < loadedAfter; taken += 1) if (iterator.next().done) return;
      const loader = new SnapshotLoader(bench.tree);
      for (const slice of whole) loader.take(slice);
      loader.finish();
      expect(() => iterator.next()).toThrow(/was replaced/);
      expect(() => lastZxidSeen()).toThrow(/was replaced/);
    }
  });

  test('is split into slices of about the requested size', () => {
    const bench = new Workbench();
    for (let i = 0; i < 200; i += 1) bench.do(create(`/n${i}`, { data: Buffer.alloc(1000) }));
    const sizes = Array.from(takeSnapshot(bench.tree, 10_000).slices, (slice) => slice.length);
    expect(sizes.length).toBeGreaterThan(15);
    for (const size of sizes) expect(size).toBeLessThan(12_000);
  });

  describe('is rejected', () => {
    const bench = new Workbench();
    bench.do(create('/a'));
    bench.do(setData('/a', 'x'));
    const slices = Array.from(takeSnapshot(bench.tree, 1).slices, (slice) => Buffer.from(slice));
    const head = slices[0] as Buffer;

    test('without the end record', () => {
      expect(() => load(slices.slice(0, -1))).toThrow(/end record is missing/);
      expect(() => load([])).toThrow(/end record is missing/);
    });

    test('with a missing slice', () => {
      expect(() => load([...slices.slice(0, 1), ...slices.slice(2)])).toThrow(/record counts do not match/);
    });

    test('with data after the end record', () => {
      expect(() => load([...slices, head])).toThrow(/data after the end record/);
    });

    test('with a wrong magic number', () => {
      expect(() => load([Buffer.alloc(64)])).toThrow(/invalid magic number/);
    });

    test('with an unsupported format', () => {
      const other = Buffer.from(head);
      other.writeInt32BE(9, 4);
      expect(() => load([other])).toThrow(/format 9/);
    });

    test('with an unknown record type', () => {
      const writer = new Writer();
      writer.raw(head);
      writer.int(99);
      expect(() => load([writer.take()])).toThrow(expect.objectContaining({ code: 'snapshot_malformed' }));
    });
  });
});
