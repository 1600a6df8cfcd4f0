import { describe, expect, test } from '@jest/globals';
import { OPEN_ACL } from '@reeve/wire';
import { TestEnsemble, type TestMember } from './test-ensemble.ts';

const persistent = (path: string) => ({ path, data: Buffer.from('x'), acl: OPEN_ACL, flags: 0 });

type Step = TestMember['replica']['step'];
type Event = Parameters<Step>[0];

/** Holds back a member's events until they are released. */
function hold({ replica }: TestMember, holds: (event: Event) => boolean): (now: number) => void {
  const step: Step = replica.step.bind(replica);
  const held: Event[] = [];
  replica.step = (event, now) => (holds(event) ? void held.push(event) : step(event, now));
  return (now) => {
    replica.step = step;
    for (const event of held) step(event, now);
  };
}

const isPersisted = ({ kind }: Event) => kind === 'persisted';
const isMessage = (event: Event) => event.kind === 'zab' && event.event.kind === 'message';

describe('with a full proposal queue', () => {
  test('the leader disconnects a client waiting for a sync, and keeps leading', () => {
    const ensemble = new TestEnsemble(3, { outstandingMax: 4 });
    const [asks, writes] = [ensemble.connect(ensemble.leader), ensemble.connect(ensemble.leader)];
    ensemble.send(asks, 'sync', { path: '/' });
    for (const name of ['a', 'b', 'c', 'd']) ensemble.send(writes, 'create', persistent(`/${name}`));
    ensemble.rest();
    expect(ensemble.closed.has(asks)).toBe(true);
    expect(ensemble.ask(writes, 'exists', { path: '/d', watch: false }).at(-1)).toMatchObject({ error: 'ok' });
  });

  test('a follower disconnects a client with too many waiting syncs, and keeps following', () => {
    const ensemble = new TestEnsemble(3, { outstandingMax: 4 });
    const [follower, other] = ensemble.followers as [TestMember, TestMember];
    const [writes, asks] = [ensemble.connect(ensemble.leader), ensemble.connect(follower)];
    const releases = [follower, other].map((member) => hold(member, isPersisted));
    ensemble.send(writes, 'create', persistent('/a'));
    for (let count = 0; count < 5; count += 1) ensemble.ask(asks, 'sync', { path: '/' });
    expect(ensemble.closed.has(asks)).toBe(true);
    for (const release of releases) release(ensemble.now);
    ensemble.rest();
    expect(ensemble.ask(writes, 'exists', { path: '/a', watch: false }).at(-1)).toMatchObject({ error: 'ok' });
  });

  test('writes after a declined write are not executed until the client reconnects', () => {
    const ensemble = new TestEnsemble(3, { outstandingMax: 2 });
    const [near, far] = ensemble.followers as [TestMember, TestMember];
    const [fills, loses] = [ensemble.connect(near), ensemble.connect(far)];
    const release = hold(far, isMessage);
    for (const path of ['/1', '/2']) ensemble.send(fills, 'create', persistent(path));
    ensemble.send(loses, 'create', persistent('/declined'));
    ensemble.rest();
    ensemble.send(loses, 'create', persistent('/after'));
    ensemble.rest();
    release(ensemble.now);
    ensemble.rest();
    expect(ensemble.closed.has(loses)).toBe(true);
    const { session, password } = loses;
    const back = ensemble.connect(far, { session, password });
    ensemble.seen(back);
    for (const path of ['/declined', '/after']) {
      expect(ensemble.ask(back, 'exists', { path, watch: false })).toMatchObject([{ error: 'no_node' }]);
    }
    expect(ensemble.ask(back, 'create', persistent('/again'))).toMatchObject([{ error: 'ok' }]);
  });
});
