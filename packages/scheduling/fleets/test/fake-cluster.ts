import {
  type AgentRecord,
  type FleetRecord,
  type FleetSpec,
  type FleetState,
  type FleetWorld,
  type HostPlan,
  latestRevision,
  planHosts,
  type WorkerProcess,
} from '@reeve/fleets';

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
  writes = 0;

  constructor(hosts: readonly string[], memoryMb = 0) {
    for (const host of hosts) {
      this.#processes.set(host, []);
      this.#memory.set(host, memoryMb);
    }
  }

  apply(name: string, spec: FleetSpec): void {
    const { record, state } = this.#fleets.get(name) ?? { record: { revisions: [] }, state: {} };
    const revision = (record.revisions.at(-1)?.revision ?? 0) + 1;
    this.#fleets.set(name, {
      record: { revisions: [...record.revisions, { revision, at: 0, author: 'test', spec }] },
      state,
    });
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

  /** Runs the planner once and lets the agents apply the plans. */
  step(): void {
    const world = this.#world();
    const { plans, lost, states, back } = planHosts(world);
    this.writes += plans.size + lost.length + states.size + back.size;
    for (const host of lost) this.#plans.delete(host);
    for (const [host, plan] of plans) this.#plans.set(host, plan);
    for (const [name, state] of states) {
      const fleet = this.#fleets.get(name);
      if (fleet !== undefined) fleet.state = state;
    }
    for (const [name, { spec }] of back) this.apply(name, spec);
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
      agents.set(host, { ...own, memoryMb, resources: this.resources.get(host) ?? {}, workers });
    }
    const alive = new Set(this.workers().map(({ name }) => name));
    const tasksOf = (name: string) => (alive.has(name) ? 0 : undefined);
    return { fleets: this.#fleets, plans: this.#plans, agents, drained: this.drained, tasksOf };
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
