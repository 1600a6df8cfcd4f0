import { type AgentRecord, type Demand, type FleetSpec, workerOffers } from '@reeve/fleets';
import type { SchedulerState } from '@reeve/scheduler';
import { meets } from '@reeve/tasks';

/** How long a task is taken to run as long as none has ended. */
const RUN_MS = 1_000;

/** A fleet whose number of workers follows what waits for them. */
export interface ScaledFleet {
  readonly name: string;
  readonly spec: FleetSpec;
  /** The machines there are. */
  readonly agents: readonly AgentRecord[];
}

/** Finds out what waits for the workers of fleets, and how long their tasks run. */
export class DemandMeter {
  readonly #state: SchedulerState;
  readonly #last = new Map<string, { readonly at: number; readonly ended: number }>();

  constructor(state: SchedulerState) {
    this.#state = state;
  }

  /** How many tasks would start if the fleet had room for them. */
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
      runMs: runMsOf(busy, last === undefined ? undefined : { ms: now - last.at, ended: ended - last.ended }),
    };
  }
}

/** By Little's law: so many ran on average for as long as so many ended. */
function runMsOf(busy: number, since: { readonly ms: number; readonly ended: number } | undefined): number {
  if (since === undefined || busy === 0) return RUN_MS;
  return since.ended > 0 ? (busy * since.ms) / since.ended : Math.max(RUN_MS, since.ms);
}
