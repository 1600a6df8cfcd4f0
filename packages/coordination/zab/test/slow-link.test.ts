import { describe, expect, test } from '@jest/globals';
import type { Zab } from '@reeve/zab';
import { type TestMember, TestNetwork } from './network.ts';

const members = [1, 2].map((id) => ({ id, role: 'participant', place: '' }) as const);

/** Delivers no complete message for a minute, and returns both roles and the messages that wait for the leader. */
function trickle(receivers: readonly number[]) {
  const network = new TestNetwork({ version: 0, members });
  for (const member of network.members.values()) network.start(member);
  network.run(3_000);
  const [link] = network.links.values();
  network.partition([[1], [2]]);
  for (let step = 0; step < 600; step += 1) {
    for (const id of receivers) network.step(network.member(id), { kind: 'receiving', link: link?.id ?? 0 });
    network.run(100);
  }
  const roleOf = ({ zab }: TestMember) => (zab as Zab).status(network.nowMs).role;
  const toLeader = link?.sides.find(({ to }) => to.id === 2)?.parcels.length ?? 0;
  return { roles: [...network.members.values()].map(roleOf), toLeader };
}

describe('a message that takes longer than the leader timeout', () => {
  test('causes no election, and the learner keeps reporting to its leader', () => {
    const { roles, toLeader } = trickle([1, 2]);
    expect(roles).toEqual(['following', 'leading']);
    expect(toLeader).toBeGreaterThanOrEqual(60);
  });

  test('is told apart from silence', () => {
    expect(trickle([]).roles).toEqual(['looking', 'looking']);
  });
});
