import { describe, expect, test } from '@jest/globals';
import type { Tree } from '@reeve/tree';
import { CREATE_FLAGS, childPath, NO_SESSION, OPEN_ACL, PERMISSIONS } from '@reeve/wire';
import * as fc from 'fast-check';
import { modelledWrite, type Step, step } from './arbitrary.ts';
import { NaiveTree } from './naive-tree.ts';
import { create, only, outcome, remove, sessionNumber, setAcl, setData, Workbench, type Write } from './requests.ts';

/** Each step is followed by a number of outstanding transactions to apply. The overlay covers the rest. */
const history = fc.array(fc.tuple(step(modelledWrite), fc.nat({ max: 3 })), { maxLength: 60 });

function play(what: Step, bench: Workbench, model: NaiveTree): void {
  if (what.kind === 'write') {
    const session = what.session;
    const txn = bench.propose(what.write, { session, identities: [] });
    expect(outcome(txn)).toBe(model.write(what.write, session));
  } else {
    bench.session(what.session, what.kind);
    if (what.kind === 'ends') model.end(what.session);
  }
}

function seen(tree: Tree, path: string, into: Record<string, object> = {}): object {
  const znode = tree.get(path);
  if (znode === undefined) return into;
  const { data, version, cversion, owner } = znode;
  const names = [...znode.childNames()].filter((name) => name !== 'zookeeper');
  const text = data === null ? null : Buffer.from(data, 'latin1').toString();
  into[path] = { data: text, version, cversion, owner: owner === NO_SESSION ? '' : owner, children: names.sort() };
  for (const name of names) seen(tree, childPath(path, name), into);
  return into;
}

function modelled(model: NaiveTree): object {
  return Object.fromEntries(
    [...model.znodes].map(([path, { data, version, creates, deletes, owner }]) => {
      // The initial /zookeeper child does not count towards the root's cversion.
      const cversion = creates + deletes - (path === '/' ? 1 : 0);
      return [path, { data, version, cversion, owner, children: model.children(path).sort() }];
    }),
  );
}

describe('Tree', () => {
  test('matches a naive model however far prepare runs ahead of apply', async () => {
    await fc.assert(
      fc.property(history, (happenings) => {
        const bench = new Workbench();
        const model = new NaiveTree();
        for (const [what, applied] of happenings) {
          play(what, bench, model);
          bench.commit(applied);
        }
        bench.commit();
        expect(seen(bench.tree, '/')).toEqual(modelled(model));
      }),
      { numRuns: 300 },
    );
  });

  test('leaves the overlay empty once everything is applied', async () => {
    await fc.assert(
      fc.property(history, (happenings) => {
        const bench = new Workbench();
        const model = new NaiveTree();
        for (const [what] of happenings) play(what, bench, model);
        bench.commit();
        expect(bench.pending.size).toBe(0);
        expect([1, 2, 3].flatMap((n) => [...bench.pending.ephemeralsOf(sessionNumber(n))])).toEqual([]);
      }),
    );
  });

  test('tracks no ephemeral that one multi created twice and deleted, or that a failed multi created', () => {
    const bench = new Workbench();
    const session = sessionNumber(7);
    const part = (op: string, request: object) => ({ op, ...request });
    const made = part('create', create('/e', { flags: CREATE_FLAGS.ephemeral }).request);
    const gone = part('delete', remove('/e').request);
    const requester = { session, identities: [] };
    const multi = (...request: object[]) => ({ op: 'multi', request }) as unknown as Write;
    bench.propose(multi(made, gone, made, gone), requester);
    bench.propose(create('/e'), requester);
    bench.propose(remove('/e'), requester);
    bench.propose(multi(made, part('delete', remove('/nothing').request)), requester);
    expect([...bench.pending.ephemeralsOf(session)]).toEqual([]);
    bench.commit();
    expect([...bench.pending.ephemeralsOf(session)]).toEqual([]);
    expect(bench.pending.size).toBe(0);
  });

  test('does not leak state from a recycled pending record', () => {
    const bench = new Workbench();
    const sequential = { flags: CREATE_FLAGS.persistent_sequential };
    bench.propose(create('/a'));
    bench.propose(setData('/a', 'x'));
    bench.propose(setAcl('/a', only('world', 'anyone', PERMISSIONS.all)));
    bench.propose(create('/a/', sequential));
    bench.commit();
    const paths = ['/b', '/c', '/d', '/e', '/f'];
    for (const path of paths) bench.propose(create(path));
    for (const path of paths) {
      expect(bench.propose(setData(path, 'x', 0))).toMatchObject({ kind: 'set_data', version: 1 });
      expect(bench.propose(setAcl(path, OPEN_ACL, 0))).toMatchObject({ kind: 'set_acl', version: 1 });
      expect(bench.propose(create(`${path}/`, sequential))).toMatchObject({ path: `${path}/0000000000` });
      bench.propose(remove(`${path}/0000000000`));
      expect(outcome(bench.propose(remove(path)))).toBe('ok');
    }
  });
});
