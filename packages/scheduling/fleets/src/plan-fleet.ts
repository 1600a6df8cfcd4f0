import { formatResources } from '@reeve/tasks';
import { type FleetRevision, type FleetState, isSwitchedOff, latestRevision } from './fleet.ts';
import type { FleetView, Hosts, PlannedMember } from './fleet-view.ts';
import { isFailing, isHealthy, type Member, sortByKeepPriority } from './member.ts';
import { fits, fitsWithout, type HostCapacity, placeWorkers } from './placement.ts';
import { planReleaseCheck } from './release-check.ts';
import { judgeRollout } from './rollout-watch.ts';
import { findRevision, hasLatestKind } from './worker-kind.ts';

/** The result of planning one fleet. */
export interface FleetPlan {
  readonly members: readonly PlannedMember[];
  readonly state: FleetState;
  /** The number of desired workers that no host has capacity for. */
  readonly missing: number;
  /** The good revision to roll back to. */
  readonly back?: FleetRevision;
  /** `placed`: every desired worker of the latest revision has a host. `placing`: more will follow. */
  readonly progress: 'placed' | 'placing' | 'halted';
  /** The hosts on which a halted rollout would continue if they had room. */
  readonly fullHosts: readonly HostCapacity[];
}

/**
 * Computes a fleet's next step towards its latest revision: starts new workers first, and drains old ones as the new
 * ones become healthy. It depends only on stored state, so any primary takes the same step.
 */
export function planFleet(given: FleetView, hosts: Hosts): FleetPlan {
  const gate = planReleaseCheck(given, hosts);
  if (!gate.isOpen) return hold({ ...given, state: gate.state });
  const { state, excess } = judgeRollout({ ...given, state: gate.state });
  const view = { ...given, state };
  const { spec } = latestRevision(view.record);
  const open = hosts.capacities.filter(({ agent }) => fits(spec, agent));
  const step = new PlanStep(view, { ...hosts, capacities: open });
  if (spec.per === 'fleet') step.plan([{ capacities: open, members: view.members }]);
  else {
    const onHost = Map.groupBy(view.members, ({ host }) => host);
    step.plan(open.map((capacity) => ({ capacities: [capacity], members: onHost.get(capacity.agent.host) ?? [] })));
    // Workers on hosts that no longer match are not replaced.
    step.keep(view.members.filter(({ host }) => isOffline(hosts, host)));
  }
  return step.end(excess);
}

/** Whether a host keeps its workers although it can start none. */
function isOffline({ agents, drained }: Hosts, host: string): boolean {
  return !agents.has(host) && !drained.has(host);
}

/** Leaves the workers as they are. */
function hold(view: FleetView): FleetPlan {
  const { members, state } = view;
  const back = state.failed === undefined ? undefined : findRestorable(view);
  return { members, state, missing: 0, progress: 'halted', fullHosts: [], ...(back && { back }) };
}

/** Returns the revision to restore now that the latest one has failed. */
function findRestorable({ record, state: { good } }: FleetView): FleetRevision | undefined {
  if (latestRevision(record).spec.roll.onFailure === 'stop' || good === undefined) return undefined;
  return findRevision(record, good);
}

/** The hosts and members that share a desired count: the whole fleet, or one host. */
interface Placement {
  readonly capacities: readonly HostCapacity[];
  readonly members: readonly Member[];
}

/** The members of a placement, classified. */
interface Group extends Pick<Placement, 'capacities'> {
  /** The desired count. */
  readonly wanted: number;
  /** Members that match the latest revision. */
  readonly kept: readonly Member[];
  /** Members that match it but do not become healthy. */
  readonly failing: readonly Member[];
  /** Members with an outdated spec or on an unsuitable host. */
  readonly leaving: readonly Member[];
  /** Those of `leaving` that no healthy member replaces yet. */
  readonly needed: readonly Member[];
}

/** One planning step for one fleet. */
class PlanStep {
  readonly #view: FleetView;
  readonly #hosts: Hosts;
  readonly #latest: FleetRevision;
  /** Caches whether a revision's workers match the latest revision. */
  readonly #kinds = new Map<number, boolean>();
  readonly #open: ReadonlySet<string>;
  readonly #names: ReadonlySet<string>;
  #lastNumber = 0;
  readonly #planned: PlannedMember[] = [];
  readonly #failing: Member[] = [];
  #wanted = 0;
  #healthy = 0;
  #leaving = 0;
  #isPlacing = false;
  #isShort = false;
  /** To continue, the rollout would have to stop more old workers than `parallel` allows. */
  #isOutOfStops = false;
  readonly #fullHosts: HostCapacity[] = [];

  constructor(view: FleetView, hosts: Hosts) {
    this.#view = view;
    this.#hosts = hosts;
    this.#latest = latestRevision(view.record);
    this.#open = new Set(hosts.capacities.map(({ agent }) => agent.host));
    this.#names = new Set([...view.members, ...view.stopping, ...view.retired].map(({ name }) => name));
  }

  /** Plans all placements together, because `parallel` and `surge` limit the whole fleet. */
  plan(placements: readonly Placement[]): void {
    const groups = placements.map((placement) => this.#classify(placement));
    this.#failing.push(...groups.flatMap(({ failing }) => failing));
    const started = this.#start(groups);
    // Do not wait for a worker with an at-most-once task, which can take indefinitely.
    const isDraining = this.#view.stopping.some(({ once }) => once === undefined);
    const isMoving =
      isDraining ||
      started.some((members) => members.length > 0) ||
      groups.some(({ kept, leaving, needed }) => needed.length < leaving.length || !kept.every(isHealthy));
    const isFailed = this.#hasFailed || this.#failure(undefined) !== undefined;
    const evictable = isMoving || isFailed ? [] : this.#listEvictable(groups);
    const stops = this.#countStopsLeft(groups);
    this.#isOutOfStops = evictable.length > 0 && stops <= 0;
    const evicted = new Set(stops > 0 ? evictable.slice(-stops) : []);
    for (const [at, { capacities, wanted, kept, failing, leaving, needed }] of groups.entries()) {
      const [added = [], old] = [started[at], needed.filter((member) => !evicted.has(member))];
      this.#planned.push(...kept, ...failing, ...added, ...old);
      this.#wanted += wanted;
      this.#healthy += kept.filter(isHealthy).length;
      this.#leaving += old.length;
      if (kept.length + added.length >= wanted) continue;
      this.#isShort = true;
      if (isFailed || this.#isOutOfStops) continue;
      if (isMoving || evicted.size > 0) this.#isPlacing = true;
      else if (leaving.length > 0 || this.#isUnproven) this.#fullHosts.push(...without(failing, capacities));
    }
  }

  #classify({ capacities, members }: Placement): Group {
    const wanted = this.#count;
    const staying = sortByKeepPriority(members.filter((member) => this.#isStaying(member)));
    const kept = staying.filter((member) => !isFailing(member)).slice(0, wanted);
    const healthy = kept.filter(isHealthy).length;
    // Keep restarting a failing worker until enough others are healthy.
    const failing = healthy >= wanted ? [] : staying.filter(isFailing);
    const leaving = sortByKeepPriority(
      members.filter((member) => !this.#isStaying(member)),
      kept,
    );
    return { capacities, wanted, kept, failing, leaving, needed: leaving.slice(0, wanted - healthy) };
  }

  /** Keeps the workers of a per-host fleet whose agents are offline. Outdated ones stay until the other hosts have replaced theirs. */
  keep(members: readonly Member[]): void {
    const current = members.filter(({ revision }) => !this.#isComplete || this.#isLatestKind(revision));
    for (const onHost of Map.groupBy(current, ({ host }) => host).values())
      this.#planned.push(...sortByKeepPriority(onHost).slice(0, this.#count));
  }

  get #isComplete(): boolean {
    return this.#healthy > 0 && this.#healthy === this.#wanted && this.#leaving === 0;
  }

  /** @param reason why the attempts of the latest revision fail it, if they do */
  end(reason: string | undefined): FleetPlan {
    const { good: before, failed: known, problem: _, ...rest } = this.#view.state;
    const isGood = this.#isComplete && reason === undefined;
    const hadFailed = known?.revision === this.#latest.revision;
    const failed = isGood ? undefined : hadFailed ? known : this.#failure(reason);
    const good = isGood ? this.#latest.revision : before;
    const problem = isGood ? undefined : this.#problem(failed?.reason);
    const state = {
      ...rest,
      ...(good === undefined ? {} : { good }),
      ...(failed === undefined ? {} : { failed }),
      ...(problem === undefined ? {} : { problem }),
    };
    const back = failed === undefined ? undefined : findRestorable(this.#view);
    const missing = Math.max(0, this.#wanted - this.#planned.length);
    const progress = this.#isPlacing ? 'placing' : this.#isShort ? 'halted' : 'placed';
    const fullHosts = this.#isPlacing ? [] : this.#fullHosts;
    return { members: this.#planned, state, missing, progress, fullHosts, ...(back && { back }) };
  }

  get #count(): number {
    const { count, scale } = this.#latest.spec;
    if (scale === undefined) return count;
    return Math.min(scale.max, Math.max(scale.min, this.#view.state.count ?? count));
  }

  get #hasFailed(): boolean {
    return this.#view.state.failed?.revision === this.#latest.revision;
  }

  /** Whether a member matches the latest revision and is on a suitable host. */
  #isStaying({ revision, host }: Member): boolean {
    if (!this.#isLatestKind(revision)) return false;
    return isOffline(this.#hosts, host) || this.#open.has(host);
  }

  #isLatestKind(revision: number): boolean {
    return this.#kinds.getOrInsertComputed(revision, () => hasLatestKind(this.#view.record, revision));
  }

  /** Returns the new members of each group. */
  #start(groups: readonly Group[]): readonly (readonly PlannedMember[])[] {
    const { spec, revision } = this.#latest;
    let { surge, parallel } = spec.roll;
    for (const { wanted, kept, leaving } of groups) {
      surge -= Math.max(0, kept.length + leaving.length - wanted);
      parallel -= kept.filter((member) => !isHealthy(member)).length;
    }
    return groups.map(({ capacities, wanted, kept, failing, leaving }) => {
      // Without old workers to replace, start all at once.
      const isRolling = leaving.length > 0;
      if (isRolling && this.#hasFailed) return [];
      const vacant = Math.max(0, wanted - kept.length - leaving.length);
      const most = Math.min(wanted - kept.length, isRolling ? Math.min(vacant + Math.max(0, surge), parallel) : wanted);
      const hosts = placeWorkers(spec, without(failing, capacities), { count: most, siblings: kept });
      surge -= Math.max(0, hosts.length - vacant);
      parallel -= hosts.length;
      return hosts.map((host) => ({ name: this.#newName(), fleet: this.#view.name, revision, host }));
    });
  }

  /** A failing worker that has taken the place of an old one counts towards `parallel`, unless its revision is proven. */
  #countStopsLeft(groups: readonly Group[]): number {
    const { parallel } = this.#latest.spec.roll;
    if (!this.#isUnproven) return parallel;
    const countLost = ({ wanted, kept, failing, needed }: Group) =>
      Math.min(failing.length, Math.max(0, wanted - kept.length - needed.length));
    return groups.reduce((left, group) => left - countLost(group), parallel);
  }

  /** Lists the old workers that have to stop first, because new ones cannot start alongside them. The last one goes first. */
  #listEvictable(groups: readonly Group[]): readonly Member[] {
    const short = groups.filter(
      ({ wanted, kept, failing, capacities }) => kept.length < wanted && without(failing, capacities).length > 0,
    );
    if (this.#latest.spec.roll.surge === 0) return short.flatMap(({ needed }) => needed);
    for (const { capacities, failing, needed } of short) {
      const onHost = Map.groupBy(needed, ({ host }) => host);
      const place = without(failing, capacities).find((capacity) =>
        this.#fitsWithout(capacity, onHost.get(capacity.agent.host) ?? []),
      );
      const evicted = needed.findLast(({ host }) => host === place?.agent.host);
      if (evicted !== undefined) return [evicted];
    }
    return [];
  }

  /** Whether a new worker would fit on the host once these members have stopped. */
  #fitsWithout(capacity: HostCapacity, own: readonly Member[]): boolean {
    const freed = own.flatMap(({ revision }) => findRevision(this.#view.record, revision)?.spec ?? []);
    return fitsWithout(this.#latest.spec, capacity, freed);
  }

  /** A revision with the same workers as the last good one cannot be the cause of a failure. */
  get #isUnproven(): boolean {
    const { good } = this.#view.state;
    return good === undefined || !this.#isLatestKind(good);
  }

  /** Returns why the latest revision failed, or undefined if it has not. */
  #failure(failures: string | undefined): FleetState['failed'] {
    const { revision } = this.#latest;
    if (failures !== undefined) return { revision, reason: failures };
    if (!this.#isUnproven) return undefined;
    const hosts = new Set(this.#failing.map(({ host }) => host));
    const [first] = this.#failing;
    // Failures on a single host may be that host's fault, unless it is the only one that can be tried.
    if (first !== undefined && (this.#isOutOfStops || hosts.size >= Math.min(2, this.#hosts.capacities.length))) {
      return { revision, reason: first.running?.reason ?? 'no worker became healthy' };
    }
    return undefined;
  }

  #problem(reason: string | undefined): string | undefined {
    const [failing] = this.#failing;
    if (reason !== undefined) return `revision ${this.#latest.revision} failed: ${reason}`;
    if (failing !== undefined) return `${failing.name} on ${failing.host}: ${failing.running?.reason ?? 'not healthy'}`;
    if (isSwitchedOff(this.#latest.spec)) return undefined;
    if (this.#hosts.agents.size === 0)
      return 'no agent is running; start one with "reeve agent", or in the file of "reeve serve"';
    if (this.#hosts.drained.isSupersetOf(this.#hosts.agents)) return 'every host is drained; run "reeve hosts resume"';
    const { memoryMb, resources } = this.#latest.spec;
    const offering = resources === undefined ? '' : ` and offers ${formatResources(resources)}`;
    if (this.#hosts.capacities.length === 0) return `no undrained host has the required labels${offering}`;
    if (this.#isPlacing || this.#planned.length >= this.#wanted) return undefined;
    const wanted = [memoryMb > 0 && `${memoryMb} MiB`, resources && formatResources(resources)].filter(Boolean);
    return `no host has ${wanted.join(' and ')} free for another worker`;
  }

  #newName(): string {
    for (;;) {
      this.#lastNumber += 1;
      const name = `${this.#view.name}-${this.#latest.revision}-${this.#lastNumber}`;
      if (!this.#names.has(name)) return name;
    }
  }
}

/** Excludes the hosts of these members. */
function without(members: readonly Member[], capacities: readonly HostCapacity[]): readonly HostCapacity[] {
  const hosts = new Set(members.map(({ host }) => host));
  return capacities.filter(({ agent }) => !hosts.has(agent.host));
}
