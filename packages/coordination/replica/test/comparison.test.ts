import { afterEach, describe, expect, jest, test } from '@jest/globals';
import type { ReplicaOptions } from '@reeve/replica';
import { Tree, type Znode } from '@reeve/tree';
import { OPEN_ACL, Span } from '@reeve/wire';
import { judgeDigests } from '../src/comparison/verdict.ts';
import { TestEnsemble, type TestMember } from './test-ensemble.ts';

/** Longer than the pause between two rounds. */
const ROUND_MS = 15_000;

afterEach(() => void jest.restoreAllMocks());

/** Starts an ensemble with one znode, and returns a function that changes that znode in one member's memory. */
function start(size = 3, options: Partial<ReplicaOptions> = {}) {
  const loaded = jest.spyOn(Tree.prototype, 'loaded');
  const ensemble = new TestEnsemble(size, options, { recentEntriesMax: 1 });
  const trees = [...new Set(loaded.mock.contexts as Tree[])];
  const client = ensemble.connect(ensemble.leader, { timeoutMs: 40_000 });
  ensemble.ask(client, 'create', { path: '/a', data: Buffer.from('intact'), acl: OPEN_ACL, flags: 0 });
  const damage = ({ id }: TestMember, text = 'intaCt'): void => {
    const tree = trees[id - 1] as Tree;
    tree.replaceData(tree.get('/a') as Znode, Span.of(Buffer.from(text)));
  };
  return { ensemble, client, damage };
}

function verdicts({ leader }: TestEnsemble): string[] | undefined {
  return leader.replica.status().comparison.result?.members.map(({ verdict }) => verdict);
}

function standing({ replica }: TestMember): string {
  const { mode, zab } = replica.status();
  return zab.obstacle?.code ?? mode;
}

describe('the comparison of replicas', () => {
  test('finds that the members agree, also at a zxid that is not committed yet', () => {
    const { ensemble, client } = start();
    for (let round = 0; round < 3; round += 1) {
      ensemble.pass(1_000);
      ensemble.send(client, 'setData', { path: '/a', data: Buffer.from(`before ${round}`), version: -1 });
      const zxid = ensemble.leader.replica.status().zab.lastLogged;
      ensemble.leader.replica.requestComparison();
      ensemble.tick();
      ensemble.send(client, 'setData', { path: '/a', data: Buffer.from(`after ${round}`), version: -1 });
      ensemble.pass(1_500);
      expect(ensemble.leader.replica.status().comparison.result?.zxid).toBe(zxid);
      expect(verdicts(ensemble)).toEqual(['agrees', 'agrees', 'agrees']);
    }
  });

  test('stops a follower whose memory has changed, even in read-only mode', () => {
    const { ensemble, client, damage } = start(3, { readOnlyMode: 'enabled' });
    const [damaged, intact] = ensemble.followers as [TestMember, TestMember];
    ensemble.pass(2_000);
    damage(damaged);
    ensemble.pass(ROUND_MS);
    expect([damaged, intact].map(standing)).toEqual(['diverged', 'follower']);
    expect(damaged.differences).toMatchObject([{ kind: 'diverged' }]);
    expect(ensemble.closed.has(ensemble.connect(damaged, { readOnly: true }))).toBe(true);
    const logged = damaged.log.length;
    ensemble.seen(client);
    expect(ensemble.ask(client, 'delete', { path: '/a', version: -1 })).toMatchObject([{ error: 'ok' }]);
    expect(damaged.log).toHaveLength(logged);
  });

  test('stops a leader whose memory has changed, and the others elect a new one', () => {
    const { ensemble, damage } = start();
    const { leader, followers } = ensemble;
    damage(leader);
    ensemble.pass(ROUND_MS);
    expect(standing(leader)).toBe('diverged');
    expect(followers.map(standing).sort()).toEqual(['follower', 'leader']);
    expect(verdicts(ensemble)?.sort()).toEqual(['absent', 'agrees', 'agrees']);
  });

  test('stops no member without a majority, reports that once, and reloads each once', () => {
    const { ensemble, damage } = start();
    const [damaged, down] = ensemble.followers as [TestMember, TestMember];
    ensemble.kill(down);
    damage(damaged);
    ensemble.pass(2 * ROUND_MS);
    expect(standing(damaged)).toBe('follower');
    expect(verdicts(ensemble)?.sort()).toEqual(['absent', 'disputed', 'disputed']);
    expect(ensemble.leader.differences).toMatchObject([
      { kind: 'disputed' },
      { kind: 'reloads', hasDamagedMemory: false },
    ]);
    expect([ensemble.leader.restarts, damaged.restarts]).toEqual([1, 1]);
    expect(damaged.replica.status().comparison.isDisputed).toBe(true);
  });

  test("does not let a copy of a damaged leader's snapshot outvote the intact member", () => {
    const { ensemble, damage } = start();
    const { leader } = ensemble;
    const [intact, late] = ensemble.followers as [TestMember, TestMember];
    ensemble.kill(late);
    damage(leader);
    ensemble.replace(late);
    ensemble.pass(2 * ROUND_MS);
    expect([leader, intact, late].map(standing)).toEqual(['leader', 'follower', 'follower']);
    expect(verdicts(ensemble)).toEqual(['disputed', 'disputed', 'disputed']);
    expect(late.replica.status().comparison.isDisputed).toBe(true);
  });

  test('keeps disputed members from taking snapshots until they agree again', () => {
    const { ensemble, damage } = start();
    const [damaged, down] = ensemble.followers as [TestMember, TestMember];
    const areSettled = () => [ensemble.leader, damaged].map(({ replica }) => replica.isSettled);
    ensemble.kill(down);
    damage(damaged);
    ensemble.pass(ROUND_MS);
    expect(areSettled()).toEqual([false, false]);
    damage(damaged, 'intact');
    ensemble.pass(ROUND_MS);
    expect(areSettled()).toEqual([true, true]);
  });

  test("stops a disputed member instead of overwriting it with the leader's snapshot", () => {
    const { ensemble } = start();
    const [behind] = ensemble.followers as [TestMember];
    ensemble.kill(behind);
    ensemble.replace(behind, { standing: 'disputed' });
    ensemble.pass(5_000);
    expect(standing(behind)).toBe('disputed');
    expect(behind.replica.status().lastZxid).toBe(0);
  });

  test('counts a copy again once a comparison has confirmed it', () => {
    const { ensemble, damage } = start();
    const [damaged, late] = ensemble.followers as [TestMember, TestMember];
    ensemble.kill(late);
    ensemble.replace(late);
    ensemble.pass(5_000);
    expect(ensemble.leader.replica.status().zab.tally.snapshotsSent).toBe(1);
    damage(damaged);
    ensemble.pass(ROUND_MS);
    expect(standing(damaged)).toBe('diverged');
  });

  test('keeps a member out that had diverged before its start', () => {
    const ensemble = new TestEnsemble(3, { divergedZxid: 7 });
    ensemble.pass(5_000);
    expect(ensemble.members.map(standing)).toEqual(['diverged', 'diverged', 'diverged']);
  });
});

describe('judgeDigests()', () => {
  // One letter per member: its digest, in upper case for an observer, "-" for none, or "*" for a copy of "a".
  test.each([
    ['aab', 'agrees agrees differs'],
    ['abc', 'disputed disputed disputed'],
    ['a--', 'agrees absent absent'],
    ['aab--', 'disputed disputed disputed absent absent'],
    ['aabb', 'disputed disputed disputed disputed'],
    ['aaabc', 'agrees agrees agrees differs differs'],
    ['ab-AA', 'disputed disputed absent disputed disputed'],
    ['ab*', 'disputed disputed disputed*'],
    ['a-*', 'agrees absent agrees*'],
    ['a**', 'agrees agrees agrees'],
    ['bb*', 'agrees agrees differs*'],
    ['aa-BB', 'agrees agrees absent differs differs'],
  ])('judges %s as: %s', (letters, expected) => {
    const members = [...letters].map((letter, id) => ({
      id,
      place: '',
      role: /[A-Z]/.test(letter) ? ('observer' as const) : ('participant' as const),
    }));
    const digests = [...letters.toLowerCase()].flatMap((letter, id) =>
      letter === '-' ? [] : [[id, { digest: letter === '*' ? 'a' : letter, isCopy: letter === '*' }] as const],
    );
    const judged = judgeDigests(new Map(digests), { version: 0, members });
    expect(judged.map(({ verdict, isCopy }) => (isCopy ? `${verdict}*` : verdict)).join(' ')).toBe(expected);
  });
});
