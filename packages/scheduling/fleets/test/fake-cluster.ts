import {
  type AgentRecord,
  type AttemptSummary,
  type CheckOutcome,
  decodeRecord,
  encodeRecord,
  type FleetRecord,
  type FleetRevision,
  type FleetSpec,
  type FleetState,
  type FleetWorld,
  type HostPlan,
  latestRevision,
  planHosts,
  type WorkerProcess,
  type Workload,
  withAutomaticRollback,
  withRevision,
} from '@reeve/fleets';
import type { PinCount } from '@reeve/tasks';

/** How the workers of a release behave. */
export type Release = 'good' | 'never healthy' | 'bad on h1';

/** A spec with two workers, and overrides. */
export function fleetSpec(different: Partial<FleetSpec> = {}): FleetSpec {
  return {
    release: 'good',
    handlers: ['handlers.js'],
    offers: [],
    commands: 'refused',
    count: 2,
    per: 'fleet',
    hosts: {},
    slots: 4,
    queues: ['default'],
    labels: {},
    env: {},
    secrets: {},
    memoryMb: 0,
    drainMs: 1_000,
    roll: { parallel: 1, surge: 1, healthyMs: 1_000, deadlineMs: 10_000, onFailure: 'back' },
    ...different,
  };
}

interface Process extends WorkerProcess {
  readonly release: string;
  /** Steps since the process started or began to stop. */
  readonly age: number;
}

const HEALTHY_STEPS = 2;
const DEADLINE_STEPS = 5;
const DRAIN_STEPS = 3;

/** Simulates hosts and agents in steps. The planner keeps no state between steps, as after a failover. */
export class FakeCluster {
  readonly #fleets = new Map<string, { record: FleetRecord; state: FleetState }>();
  readonly #plans = new Map<string, HostPlan>();
  readonly #processes = new Map<string, readonly Process[]>();
  readonly #memory = new Map<string, number>();
  /** The resources of each host. */
  readonly resources = new Map<string, Readonly<Record<string, number>>>();
  readonly away = new Set<string>();
  readonly drained = new Set<string>();
  /** Workers with an at-most-once task. They do not exit while they are in this set. */
  readonly once = new Set<string>();
  /** By release: the attempts of each of its workers, their handlers, and the result of its check. */
  readonly attempts = new Map<string, AttemptSummary>();
  readonly handlers = new Map<string, readonly string[]>();
  readonly checkOutcomes = new Map<string, CheckOutcome>();
  /** The releases that have a ready pinned task. */
  readonly ready = new Set<string>();
  /** By handler, the ready tasks that no worker runs. */
  readonly unserved = new Map<string, number>();
  pins: readonly PinCount[] | undefined = [];
  now = 0;
  writes = 0;

  constructor(hosts: readonly string[], memoryMb = 0) {
    for (const host of hosts) {
      this.#processes.set(host, []);
      this.#memory.set(host, memoryMb);
    }
  }

  apply(name: string, spec: FleetSpec, flags: Pick<FleetRevision, 'isRollback' | 'skipsCheck'> = {}): void {
    const { record, state = {} } = this.#fleets.get(name) ?? {};
    this.#fleets.set(name, { record: withRevision(record, { at: 0, author: 'test', spec, ...flags }, state), state });
  }

  planOf(host: string): HostPlan | undefined {
    return this.#plans.get(host);
  }

  delete(name: string): void {
    this.#fleets.delete(name);
  }

  stateOf(name: string): FleetState {
    return this.#fleets.get(name)?.state ?? {};
  }

  releaseOf(name: string): string | undefined {
    const record = this.#fleets.get(name)?.record;
    return record === undefined ? undefined : latestRevision(record).spec.release;
  }

  /** Removes a host and all its processes. */
  lose(host: string): void {
    this.#processes.delete(host);
    this.away.delete(host);
  }

  /** Lists the running workers with their hosts. */
  workers(phase?: WorkerProcess['phase']): readonly (Process & { readonly host: string })[] {
    return [...this.#processes]
      .flatMap(([host, processes]) => processes.map((process) => ({ ...process, host })))
      .filter((process) => phase === undefined || process.phase === phase);
  }

  /** Lists the running workers that the primary would give tasks. */
  serving(): ReturnType<FakeCluster['workers']> {
    const retired = [...this.#plans.values()].flatMap((plan) => plan.retired ?? []).map(({ name }) => name);
    return this.workers().filter(({ name, phase }) => phase !== 'stopping' && !retired.includes(name));
  }

  /** Runs the planner once and lets the agents apply the plans. */
  step(): void {
    const world = this.#world();
    const { plans, lost, states, back } = planHosts(world);
    this.writes += plans.size + lost.length + states.size + back.size;
    for (const host of lost) this.#plans.delete(host);
    for (const [host, plan] of plans) this.#plans.set(host, plan);
    for (const [name, state] of states) {
      const fleet = this.#fleets.get(name);
      if (fleet !== undefined) fleet.state = decodeRecord('fleet state', encodeRecord('fleet state', state));
    }
    for (const [name, good] of back) {
      const fleet = this.#fleets.get(name);
      if (fleet !== undefined) fleet.record = withAutomaticRollback(fleet.record, good, { state: fleet.state, at: 0 });
    }
    for (const [host, processes] of this.#processes) this.#processes.set(host, this.#next(host, processes));
  }

  /** Steps until nothing changes. Returns whether the cluster converged. */
  settle(stepsMax = 400): boolean {
    for (let quiet = 0, step = 0; step < stepsMax; step += 1) {
      const before = this.writes;
      this.step();
      quiet = before === this.writes ? quiet + 1 : 0;
      if (quiet > DEADLINE_STEPS + 1) return true;
    }
    return false;
  }

  #next(host: string, processes: readonly Process[]): readonly Process[] {
    const nothing: HostPlan = { workers: [], specs: {} };
    const wanted = this.away.has(host) ? undefined : (this.#plans.get(host) ?? nothing);
    const there = processes.flatMap((process): readonly Process[] => {
      const isWanted = wanted === undefined || wanted.workers.some(({ name }) => name === process.name);
      const isBusy = this.once.has(process.name);
      if (process.phase === 'stopping' && isBusy) return [{ ...process, once: 'running' as const }];
      return grown(process, { host, isWanted });
    });
    const started = (wanted?.workers ?? [])
      .filter(({ name }) => !processes.some((process) => process.name === name))
      .map((worker): Process => {
        const release = wanted?.specs[`${worker.fleet}@${worker.revision}`]?.release ?? '';
        return { ...worker, phase: 'starting', exits: 0, release, age: 0 };
      });
    return [...there, ...started];
  }

  #world(): FleetWorld {
    const agents = new Map<string, AgentRecord>();
    for (const [host, workers] of this.#processes) {
      if (this.away.has(host)) continue;
      const memoryMb = this.#memory.get(host) ?? 0;
      const own = { host, pid: 1, startedAt: 0, address: '', labels: { host }, platform: '', node: '' };
      const reported = workers.map((worker) => {
        const attempts = this.attempts.get(worker.release);
        return { ...worker, ...(attempts && { attempts }) };
      });
      agents.set(host, {
        ...own,
        checks: this.#checks(host),
        memoryMb,
        resources: this.resources.get(host) ?? {},
        workers: reported,
      });
    }
    const alive = new Map(this.workers().map(({ name, release }) => [name, release]));
    const workload: Workload = {
      pins: this.pins,
      hasReadyTask: (release) => this.ready.has(release),
      countUnserved: (handler) => this.unserved.get(handler) ?? 0,
      handlersOf: (name) => this.handlers.get(alive.get(name) ?? ''),
    };
    const tasksOf = (name: string) => (alive.has(name) ? 0 : undefined);
    return {
      fleets: this.#fleets,
      plans: this.#plans,
      agents,
      drained: this.drained,
      tasksOf,
      workload,
      now: this.now,
    };
  }

  #checks(host: string): NonNullable<AgentRecord['checks']> {
    const { checks = [], specs = {} } = this.#plans.get(host) ?? {};
    return checks.flatMap((check) => {
      const outcome = this.checkOutcomes.get(specs[`${check.fleet}@${check.revision}`]?.release ?? '');
      return outcome === undefined ? [] : [{ ...check, outcome, lines: ['order: 4 would fail'] }];
    });
  }
}

function grown(process: Process, { host, isWanted }: { host: string; isWanted: boolean }): readonly Process[] {
  const age = process.age + 1;
  if (process.phase === 'stopping') return age < DRAIN_STEPS ? [{ ...process, age }] : [];
  if (!isWanted) return [{ ...process, phase: 'stopping', age: 0 }];
  const isGood = process.release === 'bad on h1' ? host !== 'h1' : process.release !== 'never healthy';
  const phase = isGood && age >= HEALTHY_STEPS ? 'healthy' : age >= DEADLINE_STEPS ? 'failing' : 'starting';
  return [{ ...process, phase, age, ...(phase === 'failing' && { reason: 'it exits at once' }) }];
}
