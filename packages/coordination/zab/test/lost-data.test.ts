import { describe, expect, test } from '@jest/globals';
import { type MemberId, ZAB_DEFAULTS, type Zab } from '@reeve/zab';
import { TestNetwork } from './network.ts';

const membership = { version: 0, members: [1, 2, 3].map((id) => ({ id, role: 'participant', place: '' }) as const) };
const SETTLE_MS = 10_000;

/** Three members with the default timeouts. Member 3 leads at first. */
function ensemble(ids: readonly MemberId[] = [1, 2, 3]) {
  const network = new TestNetwork(membership, { foundingWaitMs: ZAB_DEFAULTS.foundingWaitMs });
  const status = (id: MemberId) => (network.member(id).zab as Zab).status(network.nowMs);
  const start = (...started: readonly MemberId[]) => {
    for (const id of started) network.start(network.member(id));
    network.run(SETTLE_MS);
  };
  const stop = (...stopped: readonly MemberId[]) => {
    for (const id of stopped) network.crash(network.member(id));
  };
  const write = (payload: string) => {
    network.propose(network.member(status(2).leader ?? 0), payload);
    network.run(100);
  };
  const wipe = (id: MemberId) => network.add(id, membership).disk;
  const logOf = (id: MemberId) => network.member(id).disk.log.map(({ payload }) => String(payload));
  start(...ids);
  return { network, status, start, stop, write, wipe, logOf };
}

describe('a member with an empty disk', () => {
  test('founds an ensemble with one other empty member', () => {
    expect(ensemble([1, 2]).status(1)).toMatchObject({ phase: 'serving', leader: 2, recovering: false });
  });

  test('joins a running quorum', () => {
    const { status, start, stop, write, wipe, logOf } = ensemble();
    write('a');
    stop(1);
    wipe(1);
    start(1);
    expect(status(1)).toMatchObject({ phase: 'serving', epoch: 1, recovering: false });
    expect(logOf(1)).toEqual(['a']);
  });

  test.each(['disk', 'log'])('waits for the absent member instead of electing a stale one: lost %s', (lost) => {
    const { network, status, start, stop, write, wipe, logOf } = ensemble();
    write('a');
    stop(1);
    write('b');
    stop(2, 3);
    if (lost === 'disk') wipe(2);
    else network.member(2).disk.log = [];
    start(1, 2);
    for (const id of [1, 2])
      expect(status(id)).toMatchObject({ role: 'looking', obstacle: { code: 'awaiting_members' } });
    start(3);
    expect(status(1)).toMatchObject({ phase: 'serving', leader: 3, obstacle: undefined });
    expect(logOf(2)).toEqual(['a', 'b']);
  });

  test('does not elect a survivor together with another empty member', () => {
    const { status, start, stop, write, wipe, logOf } = ensemble();
    write('a');
    stop(1);
    write('b');
    stop(2, 3);
    for (const id of [2, 3]) wipe(id);
    start(1, 2, 3);
    for (const id of [1, 2, 3])
      expect(status(id)).toMatchObject({ role: 'looking', obstacle: { code: 'majority_lost' } });
    expect([logOf(1), logOf(2)]).toEqual([['a'], []]);
  });

  test('continues a first start that only its leader has recorded', () => {
    const { status, start, stop, wipe } = ensemble();
    stop(1, 2, 3);
    for (const id of [1, 2]) wipe(id);
    start(1, 2, 3);
    expect(status(1)).toMatchObject({ phase: 'serving', leader: 3 });
  });

  test('is still recovering after a crash during its first synchronization', () => {
    const { network, status, start, stop, write, wipe } = ensemble();
    write('a');
    stop(1);
    wipe(1);
    network.heldDisks.add(1);
    network.start(network.member(1));
    network.run(1_000);
    stop(1, 2, 3);
    start(1);
    expect(status(1)).toMatchObject({ acceptedEpoch: 1, recovering: true });
  });
});

describe('a member keeps its files and refuses to join', () => {
  test('the leader of another cluster, and does not depose it', () => {
    const { status, start, stop, write, wipe, logOf } = ensemble();
    write('a');
    stop(1, 2, 3);
    for (const id of [2, 3]) wipe(id).cluster = 'theirs';
    start(2, 3);
    write('b');
    start(1);
    expect(status(1)).toMatchObject({ role: 'looking', clusterId: 'ours', obstacle: { code: 'other_cluster' } });
    expect([logOf(1), status(3).tally.searches]).toEqual([['a'], 1]);
    stop(3);
    start(3);
    expect([status(2).phase, logOf(2)]).toEqual(['serving', ['b']]);
  });

  test('a leader that started from an old copy', () => {
    const { network, status, start, stop, write, logOf } = ensemble();
    write('a');
    stop(1);
    const { disk } = network.member(2);
    const copy = { log: [...disk.log], epochs: disk.epochs, lineage: disk.lineage };
    write('b');
    stop(2, 3);
    Object.assign(disk, copy);
    start(1, 2);
    write('c');
    start(3);
    expect(status(3)).toMatchObject({ role: 'looking', obstacle: { code: 'leader_lacks_writes' } });
    expect([logOf(3), status(2).phase]).toEqual([['a', 'b'], 'serving']);
  });
});

describe('a follower', () => {
  test('that has stopped reading for its disk does not take the leader for silent', () => {
    const { network, status } = ensemble();
    network.step(network.member(1), { kind: 'reading', state: 'paused' });
    network.partition([[1], [2, 3]]);
    network.run(ZAB_DEFAULTS.leaderTimeoutMs * 2);
    expect(status(1).phase).toBe('serving');
    network.step(network.member(1), { kind: 'reading', state: 'resumed' });
    network.run(ZAB_DEFAULTS.leaderTimeoutMs);
    expect(status(1).role).toBe('looking');
  });
});
