import { describe, expect, test } from '@jest/globals';
import { OPEN_ACL } from '@reeve/wire';
import { TestEnsemble, type TestMember } from './test-ensemble.ts';

const persistent = (path: string) => ({ path, data: Buffer.from('x'), acl: OPEN_ACL, flags: 0 });
const ephemeral = (path: string) => ({ ...persistent(path), flags: 1 });

/** Returns a follower that is so far behind that it needs a snapshot of several slices. */
function leftBehind(ensemble: TestEnsemble): TestMember {
  const [away, other] = ensemble.followers as [TestMember, TestMember];
  const client = ensemble.connect(other);
  ensemble.ask(client, 'create', persistent('/a'));
  ensemble.kill(away);
  for (let count = 0; count < 1000; count += 1)
    ensemble.send(client, 'create', ephemeral(`/a/${'x'.repeat(100)}${count}`));
  ensemble.rest();
  return away;
}

/** Runs `act` after each peer message that the member handles. */
function afterEachMessage({ replica }: TestMember, act: (now: number) => void): void {
  const step: TestMember['replica']['step'] = replica.step.bind(replica);
  replica.step = (event, now) => {
    step(event, now);
    if (event.kind === 'zab' && event.event.kind === 'message') act(now);
  };
}

describe("a member receiving the leader's snapshot", () => {
  test('reports ephemerals only once the tree is complete', () => {
    const ensemble = new TestEnsemble(3, {}, { recentEntriesMax: 2 });
    const back = leftBehind(ensemble);
    const counts = new Set<number>();
    afterEachMessage(back, () => {
      const { eachOwner } = back.replica.status();
      counts.add([...eachOwner()].flatMap(([, paths]) => paths).length);
    });
    back.phase = 'up';
    ensemble.pass(15_000);
    expect([...counts]).toEqual([0, 1000]);
  });

  test('serves no reads meanwhile', () => {
    const ensemble = new TestEnsemble(3, { readOnlyMode: 'enabled' }, { recentEntriesMax: 2 });
    const back = leftBehind(ensemble);
    const others = ensemble.members.filter((member) => member !== back);
    for (const other of others) ensemble.kill(other);
    back.phase = 'up';
    ensemble.pass(15_000);
    const reads = ensemble.connect(back, { readOnly: true });
    ensemble.seen(reads);
    afterEachMessage(back, (now) => {
      const bytes = reads.request('exists', { path: '/a', watch: false });
      const frame = { kind: 'frame', connection: reads.connection, bytes, start: 0, end: bytes.length } as const;
      back.replica.step(frame, now);
    });
    for (const other of others) other.phase = 'up';
    ensemble.pass(15_000);
    expect(back.replica.status().mode).toBe('follower');
    expect(ensemble.closed.has(reads)).toBe(true);
    for (const answer of ensemble.seen(reads)) expect(answer).toMatchObject({ error: 'ok' });
  });
});
