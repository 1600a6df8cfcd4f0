import { beforeAll, expect, test } from '@jest/globals';
import { type Ensemble, type EnsembleMember, type EnsembleOptions, eventually, type PeerNetwork } from '@reeve/testkit';

/** The time allowed for an election. Apache ZooKeeper may wait out `initLimit` twice. */
export const STEP_MS_MAX = 60_000;
export const TEST_MS_MAX = 3 * STEP_MS_MAX;

/** Defines the failure tests that every ensemble must pass. Returns a getter for the ensemble. */
export function ensembleCases(start: (options: EnsembleOptions) => Promise<Ensemble>): () => Ensemble {
  let ensemble: Ensemble;
  let network: PeerNetwork;

  beforeAll(async () => {
    ensemble = await start({ observers: 1, network: 'breakable' });
    network = ensemble.network as PeerNetwork;
  }, TEST_MS_MAX);

  test(
    'one member leads, the others follow, and the observer observes',
    async () => {
      const inPlace = async () => {
        const modes = await Promise.all(ensemble.members.map(async (member) => (await member.standing())?.mode));
        return modes[3] === 'observer' && modes.toSorted().join() === 'follower,follower,leader,observer';
      };
      await eventually(inPlace, { what: 'all contenders are queued', deadlineMs: STEP_MS_MAX });
    },
    TEST_MS_MAX,
  );

  test(
    'a killed leader is replaced and rejoins as a follower',
    async () => {
      const first = await ensemble.leader();
      await first.kill();
      const second = await ensemble.leader();
      expect(second).not.toBe(first);
      await first.start();
      await becomes(first, 'follower');
    },
    TEST_MS_MAX,
  );

  test(
    'a partitioned leader is replaced, and follows after the network heals',
    async () => {
      const first = await ensemble.leader();
      await network.isolate(first.id);
      await becomes(first, 'nothing');
      const second = await ensemble.leader();
      expect(second).not.toBe(first);
      await network.heal();
      await becomes(first, 'follower');
    },
    TEST_MS_MAX,
  );

  return () => ensemble;
}

/** Waits until a member reports this mode. `nothing` means that it is not serving. */
export function becomes(member: EnsembleMember, mode: string): Promise<unknown> {
  const is = async () => ((await member.standing())?.mode ?? 'nothing') === mode;
  return eventually(is, { what: `${member.name} becomes ${mode}`, deadlineMs: STEP_MS_MAX });
}
