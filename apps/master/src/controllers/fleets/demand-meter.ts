import { type AgentRecord, type Demand, type FleetSpec, workerOffers } from '@reeve/fleets';
import type { SchedulerState } from '@reeve/scheduler';
import { meets } from '@reeve/tasks';

/** The assumed task duration until one has finished. */
const DEFAULT_RUN_MS = 1_000;

export interface ScaledFleet {
  readonly name: string;
  readonly spec: FleetSpec;
  /** The available hosts. */
  readonly agents: readonly AgentRecord[];
}

/** Measures each fleet's backlog and average task duration. */
export class DemandMeter {
  readonly #state: SchedulerState;
  readonly #last = new Map<string, { readonly at: number; readonly ended: number }>();

  constructor(state: SchedulerState) {
    this.#state = state;
  }

  /** Returns the number of tasks that would start if the fleet had free slots. */
  startable({ spec, agents }: Omit<ScaledFleet, 'name'>): number {
    let offers: ReturnType<typeof workerOffers> | undefined;
    return this.#state.readyWhere((requirements) => {
      if (!spec.queues.includes(requirements.queue)) return false;
      offers ??= workerOffers(spec, agents);
      return offers.some((offer) => meets(offer, requirements));
    });
  }

  of({ name, spec, agents }: ScaledFleet, now: number): Demand {
    const loads = [...this.#state.workerLoads].filter(({ record }) => record.fleet === name);
    const busy = loads.reduce((sum, { record, tasks }) => sum + Math.min(record.slots, tasks), 0);
    const ended = loads.reduce((sum, load) => sum + load.ended, 0);
    const last = this.#last.get(name);
    this.#last.set(name, { at: now, ended });
    return {
      startable: this.startable({ spec, agents }),
      busy,
      runMs: estimateRunMs(busy, last === undefined ? undefined : { ms: now - last.at, ended: ended - last.ended }),
    };
  }
}

/** Little's law: the average duration is the concurrency divided by the completion rate. */
function estimateRunMs(busy: number, since: { readonly ms: number; readonly ended: number } | undefined): number {
  if (since === undefined || busy === 0) return DEFAULT_RUN_MS;
  return since.ended > 0 ? (busy * since.ms) / since.ended : Math.max(DEFAULT_RUN_MS, since.ms);
}
