/* Keeps a few workers of each earlier release that pinned tasks still need. */
import {
  type FleetSpec,
  isSwitchedOff,
  type KeptRelease,
  latestRevision,
  PINNED_DEFAULT,
  type PinnedRevision,
} from './fleet.ts';
import type { FleetView, Hosts, PlannedMember } from './fleet-view.ts';
import { isFailing, isHealthy, type Member, sortByKeepPriority } from './member.ts';
import { findReleaseName, fits, fitsWithout, type HostCapacity, placeWorkers } from './placement.ts';
import type { FleetPlan } from './plan-fleet.ts';
import { findRevision, hasLatestKind } from './worker-kind.ts';

/** Each kept release keeps its revision in the fleet's record, which has to fit in a znode. */
const RELEASES_MAX = 50;
/** A release whose workers fail on this many hosts is not tried on further ones. */
const FAILING_MAX = 2;

export interface KeptPlan {
  readonly members: readonly PlannedMember[];
  readonly kept: readonly KeptRelease[];
}

interface Surroundings {
  readonly hosts: Hosts;
  /** The plan of the fleet's other workers, which have taken their capacity already. */
  readonly rollout: FleetPlan;
  /** Undefined while the pinned tasks are not counted. */
  readonly pinned: readonly PinnedRevision[] | undefined;
}

interface ReleasePlan {
  readonly members: readonly PlannedMember[];
  readonly problem?: string | undefined;
}

/**
 * Plans from the current counts alone. A task that is counted late, retried by hand or moved makes its release needed
 * again, and its workers start again.
 */
export function planKeptWorkers(view: FleetView, surroundings: Surroundings): KeptPlan {
  const { spec, revision } = latestRevision(view.record);
  const needed = (surroundings.pinned ?? view.state.kept ?? [])
    .filter((one) => one.revision !== revision || isSwitchedOff(spec))
    .toSorted((a, b) => b.tasks - a.tasks)
    .slice(0, RELEASES_MAX);
  if (needed.length === 0) return { members: [], kept: [] };
  const step = new KeptStep(view, surroundings);
  const plans = step.sortByTurn(needed).map((one) => ({ one, ...step.plan(one) }));
  const kept = plans.map(({ one: { release, revision, tasks }, members, problem }) => {
    const workers = members.length + step.countOrdinary(release);
    const reason = workers === 0 ? problem : step.describeFailure(revision);
    return { release, revision, tasks, workers, ...(reason !== undefined && { problem: reason }) };
  });
  return {
    members: plans.flatMap(({ members }) => members),
    kept: kept.toSorted((a, b) => b.revision - a.revision),
  };
}

/** One planning step for the kept workers of one fleet. */
class KeptStep {
  readonly #view: FleetView;
  readonly #hosts: Hosts;
  readonly #rollout: FleetPlan;
  readonly #latest: FleetSpec;
  readonly #members: readonly Member[];
  readonly #isEvicting: boolean;
  /** The number of releases that may still get workers. */
  #turns: number;

  constructor(view: FleetView, { hosts, rollout }: Surroundings) {
    this.#view = view;
    this.#hosts = hosts;
    this.#rollout = rollout;
    this.#latest = latestRevision(view.record).spec;
    this.#turns = (this.#latest.pinned ?? PINNED_DEFAULT).releasesMax;
    const evicted = this.#findEvicted();
    this.#isEvicting = evicted !== undefined;
    this.#members = view.keptMembers.filter((member) => member !== evicted);
  }

  /** Releases beyond `releasesMax` take turns: one with work to do replaces one whose tasks all sleep. */
  sortByTurn(needed: readonly PinnedRevision[]): readonly PinnedRevision[] {
    const ranked = needed.map((one) => {
      const own = this.#listMembers(one.revision);
      const isBusy = own.some(({ tasks = 0 }) => tasks > 0) || this.#view.workload.hasReadyTask(one.release);
      const isWorking = isBusy && !(own.length > 0 && own.every(isFailing));
      return { one, rank: 2 * Number(isWorking) + Number(own.length > 0) };
    });
    return ranked.toSorted((a, b) => b.rank - a.rank || b.one.revision - a.one.revision).map(({ one }) => one);
  }

  plan({ release, revision }: PinnedRevision): ReleasePlan {
    const { workers, releasesMax } = this.#latest.pinned ?? PINNED_DEFAULT;
    if (isSwitchedOff(this.#latest)) return { members: [], problem: 'the fleet is scaled to zero' };
    if (workers === 0) return { members: [], problem: 'pinned.workers is 0' };
    const own = this.#listMembers(revision);
    // The last workers of a release are replaced side by side with their successors, so its tasks never lack a worker.
    if (own.length === 0 && this.#rollout.progress !== 'placed' && this.countOrdinary(release) > 0)
      return { members: [] };
    if (this.#turns === 0) {
      const problem = `${releasesMax} other releases are busy; raise pinned.releasesMax`;
      return { members: [], problem: this.#view.workload.hasReadyTask(release) ? problem : undefined };
    }
    const plan = this.#place(revision, { own, workers });
    if (plan.members.length > 0) this.#turns -= 1;
    return plan;
  }

  /** Counts the workers of a release that the rollout has yet to stop. */
  countOrdinary(release: string): number {
    const isOwn = (spec: FleetSpec | undefined) => spec !== undefined && findReleaseName(spec) === release;
    const { record } = this.#view;
    return this.#rollout.members.filter(
      ({ revision }) => !hasLatestKind(record, revision) && isOwn(findRevision(record, revision)?.spec),
    ).length;
  }

  describeFailure(revision: number): string | undefined {
    const own = this.#listMembers(revision);
    const failing = own.some(isHealthy) ? undefined : own.find(isFailing);
    return failing && `${failing.name} on ${failing.host}: ${failing.running?.reason?.split('\n')[0] ?? 'not healthy'}`;
  }

  #place(
    revision: number,
    { own, workers }: { readonly own: readonly Member[]; readonly workers: number },
  ): ReleasePlan {
    const spec = findRevision(this.#view.record, revision)?.spec;
    if (spec === undefined) return { members: own, problem: `revision ${revision} is no longer stored` };
    if (spec.release === undefined && spec.handlers.some((file) => this.#latest.handlers.includes(file)))
      return {
        members: [],
        problem: 'the current revision loads the same files on the hosts; ship each release with "release"',
      };
    const open = this.#listOpen(spec);
    const isOpen = ({ host }: Member) => !this.#hosts.agents.has(host) || open.some(({ agent }) => agent.host === host);
    const staying = sortByKeepPriority(own.filter((member) => isOpen(member) && !isFailing(member))).slice(0, workers);
    const lacking = workers - staying.filter(isHealthy).length;
    // Failing workers, and those on drained hosts, stay until their replacements are healthy.
    const failing = lacking === 0 ? [] : own.filter((member) => isOpen(member) && isFailing(member));
    const leaving = own.filter((member) => !isOpen(member)).slice(0, lacking);
    const members = [...staying, ...failing, ...leaving];
    // The capacity that a rollout frees is for its own next worker.
    const isContended = this.#rollout.progress === 'placing' || this.#isEvicting;
    if (failing.length >= FAILING_MAX || (isContended && (spec.memoryMb > 0 || spec.resources))) return { members };
    const others = open.filter(({ agent }) => failing.every(({ host }) => host !== agent.host));
    const hosts = placeWorkers(spec, others, { count: workers - staying.length, siblings: staying });
    const names = this.#newNames(revision, hosts.length);
    const fleet = this.#view.name;
    const started = hosts.map((host, at) => ({
      name: names[at] as string,
      fleet,
      revision,
      host,
      pinnedOnly: true as const,
    }));
    const problem = open.length === 0 ? 'no host suits its worker' : 'no host has room for its worker';
    return { members: [...members, ...started], problem };
  }

  /** Prefers the hosts that the release was deployed to, but those may have been retired since. */
  #listOpen(spec: FleetSpec): readonly HostCapacity[] {
    const { capacities } = this.#hosts;
    const own = capacities.filter(({ agent }) => fits(spec, agent));
    return own.length > 0 ? own : capacities.filter(({ agent }) => fits({ ...spec, hosts: this.#latest.hosts }, agent));
  }

  /** Returns a kept worker that takes the room without which the rollout cannot continue. */
  #findEvicted(): Member | undefined {
    const { record, keptMembers } = this.#view;
    const toSpecs = (members: readonly PlannedMember[]) =>
      members.flatMap(({ revision }) => findRevision(record, revision)?.spec ?? []);
    for (const capacity of this.#rollout.fullHosts) {
      const isThere = ({ host }: PlannedMember) => host === capacity.agent.host;
      const old = this.#rollout.members.filter((member) => isThere(member) && !hasLatestKind(record, member.revision));
      const kept = keptMembers.filter(isThere);
      if (kept.length > 0 && fitsWithout(this.#latest, capacity, toSpecs([...old, ...kept])))
        return sortByKeepPriority(kept).at(-1);
    }
    return undefined;
  }

  #listMembers(revision: number): readonly Member[] {
    return this.#members.filter((member) => member.revision === revision);
  }

  #newNames(revision: number, count: number): readonly string[] {
    const { keptMembers, stopping, retired } = this.#view;
    const taken = new Set([...keptMembers, ...stopping, ...retired].map(({ name }) => name));
    const names = Array.from(
      { length: taken.size + count },
      (_, at) => `${this.#view.name}-${revision}-pinned-${at + 1}`,
    );
    return names.filter((name) => !taken.has(name));
  }
}
