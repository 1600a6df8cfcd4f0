import { ResourceBudget } from '@reeve/tasks';
import { isSameState } from './codec.ts';
import {
  type AgentRecord,
  type FleetRecord,
  type FleetRevision,
  type FleetSpec,
  type FleetState,
  type HostPlan,
  latestRevision,
  type PinnedRevision,
  type PlannedCheck,
  type PlannedWorker,
  type WorkerProcess,
} from './fleet.ts';
import type { FleetView, Hosts, PlannedMember, Workload } from './fleet-view.ts';
import type { Member } from './member.ts';
import { findPinnedRevisions } from './pinned-revisions.ts';
import type { HostCapacity } from './placement.ts';
import { type FleetPlan, planFleet } from './plan-fleet.ts';
import { planKeptWorkers } from './plan-kept-workers.ts';
import { listNeededRevisions } from './revisions.ts';
import { findRevision, specText } from './worker-kind.ts';

/** The primary's view of all fleets and hosts. */
export interface FleetWorld {
  readonly fleets: ReadonlyMap<string, { readonly record: FleetRecord; readonly state: FleetState }>;
  /** Fleets whose records cannot be decoded. Their workers are left running. */
  readonly unreadable?: ReadonlySet<string>;
  /** The current plan of each host. */
  readonly plans: ReadonlyMap<string, HostPlan>;
  /** The connected agents by host. */
  readonly agents: ReadonlyMap<string, AgentRecord>;
  readonly drained: ReadonlySet<string>;
  /** Returns the number of tasks assigned to a worker, or undefined if it is not registered. */
  readonly tasksOf: (name: string) => number | undefined;
  readonly workload: Workload;
  readonly now: number;
}

/** The changes for the primary to write. */
export interface FleetSteps {
  /** The host plans that changed. */
  readonly plans: ReadonlyMap<string, HostPlan>;
  /** Offline hosts with nothing left to run. */
  readonly lost: readonly string[];
  /** The fleet states that changed. */
  readonly states: ReadonlyMap<string, FleetState>;
  /** Per fleet, the number of desired workers that no host has capacity for. */
  readonly missing: ReadonlyMap<string, number>;
  /** Fleets to roll back, with the target revision. */
  readonly back: ReadonlyMap<string, FleetRevision>;
}

/** Computes the next changes that move all hosts towards the fleets' desired state. */
export function planHosts(world: FleetWorld): FleetSteps {
  const members = listMembers(world);
  const capacities = computeCapacities(world, members);
  const byFleet = Map.groupBy(members, ({ fleet }) => fleet);
  const stopping = Map.groupBy(listStopping(world), ({ fleet }) => fleet);
  const retired = Map.groupBy(
    [...world.plans.values()].flatMap((plan) => plan.retired ?? []),
    ({ fleet }) => fleet,
  );
  const planned: PlannedMember[] = [];
  const states = new Map<string, FleetState>();
  const back = new Map<string, FleetRevision>();
  const missing = new Map<string, number>();
  const checks: HostedCheck[] = [];
  const releases = new Set<string>();
  const { agents, drained, workload, now } = world;
  const fleets = [...world.fleets].map(([name, fleet]) => ({ name, ...fleet }));
  const pinned = workload.pins && findPinnedRevisions(fleets, workload.pins);
  for (const { name, record, state } of fleets.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
    const all = byFleet.get(name) ?? [];
    const own = {
      members: all.filter(({ pinnedOnly }) => !pinnedOnly),
      keptMembers: all.filter(({ pinnedOnly }) => pinnedOnly),
      stopping: stopping.get(name) ?? [],
      retired: retired.get(name) ?? [],
    };
    const view: FleetView = { name, record, state, workload, now, ...own };
    const plan = planWorkers(view, { agents, drained, capacities }, pinned && (pinned.get(name) ?? []));
    const { check } = plan.state;
    if (check?.outcome === 'running') checks.push({ fleet: name, revision: check.revision, host: check.host });
    for (const revision of listNeededRevisions(plan.state)) {
      const release = findRevision(record, revision)?.spec.release;
      if (release !== undefined) releases.add(release);
    }
    planned.push(...plan.members);
    missing.set(name, plan.missing);
    if (!isSameState(plan.state, state)) states.set(name, plan.state);
    if (plan.back !== undefined) back.set(name, plan.back);
  }
  planned.push(...members.filter(({ fleet }) => world.unreadable?.has(fleet)));
  const inUse = [...world.plans].filter(([, plan]) => listRegistered(world, plan).length > 0).map(([host]) => host);
  const hosts = new Set([...world.agents.keys(), ...planned.map(({ host }) => host), ...inUse]);
  const lost = [...world.plans.keys()].filter((host) => !hosts.has(host));
  const plans = changedPlans(world, { planned, checks, releases: [...releases].toSorted(), hosts });
  return { plans, lost, states, missing, back };
}

type HostedCheck = PlannedCheck & { readonly host: string };

/** Plans the workers of the latest revision, and then those that pinned tasks need. */
function planWorkers(view: FleetView, hosts: Hosts, pinned: readonly PinnedRevision[] | undefined): FleetPlan {
  const rollout = planFleet(view, hosts);
  const { members, kept } = planKeptWorkers(view, { hosts, rollout, pinned });
  const { kept: _, ...state } = rollout.state;
  const stranded = kept.find(({ problem }) => problem !== undefined);
  const problem = stranded && `tasks pinned to release ${stranded.release} cannot run: ${stranded.problem}`;
  return {
    ...rollout,
    members: [...rollout.members, ...members],
    state: { ...(problem !== undefined && { problem }), ...state, ...(kept.length > 0 && { kept }) },
  };
}

/** Lists the planned workers that may still be running. */
function listMembers({ plans, agents, tasksOf }: FleetWorld): readonly Member[] {
  return [...plans].flatMap(([host, { workers }]) => {
    const agent = agents.get(host);
    const processes = new Map(agent?.workers.map((one) => [one.name, one]));
    return workers.flatMap((worker): readonly Member[] => {
      const tasks = tasksOf(worker.name);
      // A worker counts as lost once both its agent and its own session are gone.
      if (agent === undefined && tasks === undefined) return [];
      return [{ ...worker, host, running: processes.get(worker.name), tasks }];
    });
  });
}

/** Lists the planned and retired workers of a host that have a session. */
function listRegistered({ tasksOf }: FleetWorld, { workers, retired = [] }: HostPlan): readonly PlannedWorker[] {
  return [...retired, ...workers].filter(({ name }) => tasksOf(name) !== undefined);
}

function listStopping({ agents, plans }: FleetWorld): readonly WorkerProcess[] {
  return [...agents.values()].flatMap(({ host, workers }) => {
    const planned = new Set(plans.get(host)?.workers.map(({ name }) => name));
    return workers.filter(({ name }) => !planned.has(name));
  });
}

/** Computes the capacity of undrained hosts. Stopping workers still use memory and resources. */
function computeCapacities(world: FleetWorld, members: readonly Member[]): readonly HostCapacity[] {
  const findSpec = ({ fleet, revision }: PlannedWorker): readonly FleetSpec[] => {
    const record = world.fleets.get(fleet)?.record;
    if (record === undefined) return [];
    return [(findRevision(record, revision) ?? latestRevision(record)).spec];
  };
  const onHost = Map.groupBy(members, ({ host }) => host);
  return [...world.agents.values()]
    .filter(({ host }) => !world.drained.has(host))
    .map((agent) => {
      const there = new Map<string, PlannedWorker>(agent.workers.map((worker) => [worker.name, worker]));
      for (const member of onHost.get(agent.host) ?? []) there.set(member.name, member);
      const specs = [...there.values()].flatMap(findSpec);
      const resources = new ResourceBudget(
        agent,
        specs.map((spec) => spec.resources ?? {}),
      );
      const taken = specs.reduce((sum, { memoryMb }) => sum + memoryMb, 0);
      const freeMb = agent.memoryMb === 0 ? Number.POSITIVE_INFINITY : agent.memoryMb - taken;
      return { agent, freeMb, resources, workers: there.size };
    });
}

interface Wanted {
  readonly planned: readonly PlannedMember[];
  readonly checks: readonly HostedCheck[];
  readonly releases: readonly string[];
  readonly hosts: Iterable<string>;
}

function changedPlans(
  world: FleetWorld,
  { planned, checks: allChecks, releases, hosts }: Wanted,
): ReadonlyMap<string, HostPlan> {
  const changed = new Map<string, HostPlan>();
  const onHost = Map.groupBy(planned, ({ host }) => host);
  const names = new Set(planned.map(({ name }) => name));
  for (const host of hosts) {
    const workers = (onHost.get(host) ?? [])
      .map(({ name, fleet, revision, pinnedOnly }) => ({ name, fleet, revision, ...(pinnedOnly && { pinnedOnly }) }))
      .toSorted((a, b) => (a.name < b.name ? -1 : 1));
    const before = world.plans.get(host) ?? { workers: [], specs: {} };
    const checks = allChecks.filter((check) => check.host === host).map(({ fleet, revision }) => ({ fleet, revision }));
    const specs = collectSpecs(world, { workers: [...workers, ...checks], before });
    const retired = listRegistered(world, before).filter(({ name }) => !names.has(name));
    const plan = {
      workers,
      specs,
      ...(retired.length > 0 && { retired }),
      ...(checks.length > 0 && { checks }),
      ...(releases.length > 0 && { releases }),
    };
    if (!isSame(plan, before)) changed.set(host, plan);
  }
  return changed;
}

/** Collects the workers' specs. A revision that the fleet has pruned is taken from the previous plan. */
function collectSpecs(
  { fleets }: FleetWorld,
  { workers, before }: { readonly workers: readonly (PlannedWorker | PlannedCheck)[]; readonly before: HostPlan },
): HostPlan['specs'] {
  const specs = new Map<string, FleetSpec | undefined>();
  for (const worker of workers) {
    const key = specKey(worker);
    if (specs.has(key)) continue;
    const record = fleets.get(worker.fleet)?.record;
    specs.set(key, (record && findRevision(record, worker.revision)?.spec) ?? before.specs[key]);
  }
  const known = [...specs].flatMap(([key, spec]) => (spec === undefined ? [] : [[key, spec] as const]));
  return Object.fromEntries(known.toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

function isSame(a: HostPlan, b: HostPlan): boolean {
  const isSameWorker = ({ name, fleet, revision }: PlannedWorker, at: number) => {
    const other = b.workers[at];
    return other?.name === name && other.fleet === fleet && other.revision === revision;
  };
  if (a.workers.length !== b.workers.length || !a.workers.every(isSameWorker)) return false;
  const listRetired = ({ retired }: HostPlan) => String(retired?.map(({ name }) => name));
  if (listRetired(a) !== listRetired(b)) return false;
  if (String(a.releases) !== String(b.releases) || String(a.checks?.map(specKey)) !== String(b.checks?.map(specKey)))
    return false;
  const serialize = (specs: HostPlan['specs']) => Object.entries(specs).map(([key, spec]) => `${key}${specText(spec)}`);
  return serialize(a.specs).join() === serialize(b.specs).join();
}

/** The key of a worker's spec in a host plan. */
export function specKey({ fleet, revision }: Pick<PlannedWorker, 'fleet' | 'revision'>): string {
  return `${fleet}@${revision}`;
}
