import { formatResources } from '@reeve/tasks';
import {
  type AgentRecord,
  type FleetRecord,
  type FleetRevision,
  type FleetState,
  latestRevision,
  type PlannedWorker,
  type WorkerProcess,
} from './fleet.ts';
import { groupBy } from './group-by.ts';
import { isFailing, isHealthy, type Member, sortByKeepPriority } from './member.ts';
import { fits, type HostCapacity, pickHost } from './placement.ts';
import { findRevision, workerKind } from './worker-kind.ts';

/** The inputs for planning one fleet. */
export interface FleetView {
  readonly name: string;
  readonly record: FleetRecord;
  readonly state: FleetState;
  readonly members: readonly Member[];
  /** Workers that are shutting down. */
  readonly stopping: readonly WorkerProcess[];
}

/** The available hosts. */
export interface Hosts {
  /** The connected agents by host. */
  readonly agents: ReadonlyMap<string, AgentRecord>;
  /** Hosts that accept new workers. */
  readonly capacities: readonly HostCapacity[];
}

/** The result of planning one fleet. */
export interface FleetPlan {
  readonly members: readonly PlannedMember[];
  readonly state: FleetState;
  /** The number of desired workers that no host has capacity for. */
  readonly missing: number;
  /** The good revision to roll back to. */
  readonly back?: FleetRevision;
}

export type PlannedMember = PlannedWorker & Pick<Member, 'host'>;

/** The number of attempts on new workers that `failuresMax` is checked against. */
export const FIRST_ATTEMPTS = 20;

/**
 * Computes a fleet's next step towards its latest revision: starts new workers first, and drains old ones as the new
 * ones become healthy. It depends only on stored state, so any primary takes the same step.
 */
export function planFleet(view: FleetView, { agents, capacities }: Hosts): FleetPlan {
  const { spec } = latestRevision(view.record);
  const open = capacities.filter(({ agent }) => fits(spec, agent));
  const step = new PlanStep(view, { agents, capacities: open });
  if (spec.per === 'fleet') step.plan(open, view.members);
  else {
    const onHost = groupBy(view.members, ({ host }) => host);
    for (const capacity of open) step.plan([capacity], onHost.get(capacity.agent.host) ?? []);
    // Workers keep running while their agent is offline. Workers on hosts that no longer match are not replaced.
    step.keep(view.members.filter(({ host }) => !agents.has(host)));
  }
  return step.end();
}

/** The members of a placement group, classified. */
interface Group {
  /** The desired count. */
  readonly wanted: number;
  /** Members that match the latest revision. */
  readonly kept: readonly Member[];
  /** Members that match it but do not become healthy. */
  readonly failing: readonly Member[];
  /** Members with an outdated spec or on an unsuitable host. */
  readonly leaving: readonly Member[];
}

/** One planning step for one fleet. */
class PlanStep {
  readonly #view: FleetView;
  readonly #hosts: Hosts;
  readonly #latest: FleetRevision;
  readonly #kind: string;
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

  constructor(view: FleetView, hosts: Hosts) {
    this.#view = view;
    this.#hosts = hosts;
    this.#latest = latestRevision(view.record);
    this.#kind = workerKind(this.#latest.spec);
    this.#open = new Set(hosts.capacities.map(({ agent }) => agent.host));
    this.#names = new Set([...view.members, ...view.stopping].map(({ name }) => name));
  }

  /** Plans one placement group: the whole fleet, or one host. */
  plan(capacities: readonly HostCapacity[], members: readonly Member[]): void {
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
    const group = { wanted, kept, failing, leaving };
    const started = this.#start(capacities, group);
    const old = this.#keepOld(capacities, group, started);
    this.#planned.push(...kept, ...failing, ...started, ...old);
    this.#failing.push(...failing);
    this.#wanted += wanted;
    this.#healthy += healthy;
    this.#leaving += old.length;
  }

  keep(members: readonly Member[]): void {
    this.#planned.push(...members);
  }

  end(): FleetPlan {
    const { good: before, failed: known, problem: _, ...rest } = this.#view.state;
    const isComplete = this.#healthy > 0 && this.#healthy === this.#wanted && this.#leaving === 0;
    const reason = this.#isUnproven ? this.#checkFailureRatio() : undefined;
    const isGood = isComplete && reason === undefined;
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
    const members = this.#planned.map(({ name, fleet, revision, host }) => ({ name, fleet, revision, host }));
    const back = failed === undefined ? undefined : this.#rollbackTarget();
    const missing = Math.max(0, this.#wanted - this.#planned.length);
    return { members, state, missing, ...(back === undefined ? {} : { back }) };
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
    return !this.#hosts.agents.has(host) || this.#open.has(host);
  }

  #isLatestKind(revision: number): boolean {
    const known = this.#kinds.get(revision);
    if (known !== undefined) return known;
    const before = findRevision(this.#view.record, revision);
    const isLatest = revision === this.#latest.revision || (before && workerKind(before.spec)) === this.#kind;
    this.#kinds.set(revision, isLatest);
    return isLatest;
  }

  #start(capacities: readonly HostCapacity[], { wanted, kept, failing, leaving }: Group): readonly PlannedMember[] {
    const { spec, revision } = this.#latest;
    const { surge, parallel } = spec.roll;
    // Without old workers to replace, start all at once.
    const isRolling = leaving.length > 0;
    if (isRolling && this.#hasFailed) return [];
    const starting = kept.filter((member) => !isHealthy(member)).length;
    const rolling = Math.min(wanted + surge - kept.length - leaving.length, parallel - starting);
    const most = Math.min(wanted - kept.length, isRolling ? rolling : wanted);
    const open = without(failing, capacities);
    const started: PlannedMember[] = [];
    const siblings = new Map<string, number>();
    const count = (host: string) => siblings.set(host, (siblings.get(host) ?? 0) + 1);
    for (const { host } of kept) count(host);
    while (started.length < most) {
      const place = pickHost(spec, open, siblings);
      if (place === undefined) break;
      place.freeMb -= spec.memoryMb;
      place.resources.take(spec.resources ?? {});
      place.workers += 1;
      count(place.agent.host);
      started.push({ name: this.#newName(), fleet: this.#view.name, revision, host: place.agent.host });
    }
    return started;
  }

  /** Returns the old workers that are still needed. If new ones cannot start alongside them, stops some first. */
  #keepOld(
    capacities: readonly HostCapacity[],
    { wanted, kept, failing, leaving }: Group,
    started: readonly PlannedMember[],
  ): readonly Member[] {
    const needed = leaving.slice(0, Math.max(0, wanted - kept.filter(isHealthy).length));
    // Do not wait for a worker with an at-most-once task, which can take indefinitely.
    const isDraining = this.#view.stopping.some(({ once }) => once === undefined);
    const isMoving = started.length > 0 || isDraining || kept.some((member) => !isHealthy(member));
    if (isMoving || this.#hasFailed || kept.length >= wanted || needed.length < leaving.length) return needed;
    const { spec } = this.#latest;
    if (spec.roll.surge === 0) return needed.slice(0, -spec.roll.parallel);
    const onHost = groupBy(needed, ({ host }) => host);
    const place = without(failing, capacities).find((capacity) =>
      this.#fitsWithout(capacity, onHost.get(capacity.agent.host) ?? []),
    );
    const evicted = needed.findLast(({ host }) => host === place?.agent.host);
    return needed.filter((member) => member !== evicted);
  }

  /** Whether a new worker would fit on the host once these members have stopped. */
  #fitsWithout({ freeMb, resources }: HostCapacity, own: readonly Member[]): boolean {
    const { spec } = this.#latest;
    const freed = own.flatMap(({ revision }) => findRevision(this.#view.record, revision)?.spec ?? []);
    const budget = resources.without(freed.map((one) => one.resources ?? {}));
    return (
      freed.reduce((sum, { memoryMb }) => sum + memoryMb, freeMb) >= spec.memoryMb && budget.fits(spec.resources ?? {})
    );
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
    // Failures on a single host may be that host's fault, unless it is the only one.
    if (first !== undefined && hosts.size >= Math.min(2, this.#hosts.capacities.length)) {
      return { revision, reason: first.running?.reason ?? 'no worker became healthy' };
    }
    return undefined;
  }

  #checkFailureRatio(): string | undefined {
    const { failuresMax } = this.#latest.spec.roll;
    if (failuresMax === undefined) return undefined;
    const attempts = this.#view.members.filter((member) => this.#isLatestKind(member.revision)).map(attemptCounts);
    const failures = attempts.reduce((sum, { failed }) => sum + failed, 0);
    const all = attempts.reduce((sum, { succeeded }) => sum + succeeded, failures);
    if (all < FIRST_ATTEMPTS || failures / all <= failuresMax) return undefined;
    return `${failures} of the first ${all} attempts on new workers failed`;
  }

  #rollbackTarget(): FleetRevision | undefined {
    const { good } = this.#view.state;
    if (this.#latest.spec.roll.onFailure === 'stop' || good === undefined) return undefined;
    return findRevision(this.#view.record, good);
  }

  #problem(reason: string | undefined): string | undefined {
    const [failing] = this.#failing;
    if (reason !== undefined) return `revision ${this.#latest.revision} failed: ${reason}`;
    if (failing !== undefined) return `${failing.name} on ${failing.host}: ${failing.running?.reason ?? 'not healthy'}`;
    if (this.#hosts.agents.size === 0) return 'no agent is running; start one with "reeve agent"';
    const { memoryMb, resources } = this.#latest.spec;
    const offering = resources === undefined ? '' : ` and offers ${formatResources(resources)}`;
    if (this.#hosts.capacities.length === 0) return `no undrained host has the required labels${offering}`;
    if (this.#planned.length >= this.#wanted) return undefined;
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

function attemptCounts({ running }: Member): NonNullable<WorkerProcess['attempts']> {
  return running?.attempts ?? { succeeded: 0, failed: 0 };
}
