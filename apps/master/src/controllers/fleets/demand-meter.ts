import { type AgentRecord, type Demand, type FleetSpec, workerOffers } from '@reeve/fleets';
import type { SchedulerState } from '@reeve/scheduler';
import { isNotificationWorker, meets, ResourceBudget, type Resources, type TaskRequirements } from '@reeve/tasks';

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

  /** Returns the number of slots that the tasks would fill that could start if the fleet had free ones. */
  startable({ spec, agents }: Omit<ScaledFleet, 'name'>): number {
    let offers: ReturnType<typeof workerOffers> | undefined;
    const suits = (requirements: TaskRequirements) => {
      if (!spec.queues.includes(requirements.queue)) return false;
      offers ??= workerOffers(spec, agents);
      return offers.some((offer) => meets(offer, requirements));
    };
    // The first pass finds the other sizes, which the loop then visits.
    const sizes = new Set([1]);
    let slots = 0;
    for (const size of sizes) {
      const hasSize = (needs: Resources | undefined) => {
        const own = countSlots(spec, needs);
        sizes.add(own);
        return own === size;
      };
      slots +=
        size * this.#state.statistics.readyWhere((requirements) => suits(requirements) && hasSize(requirements.needs));
    }
    return slots;
  }

  of({ name, spec, agents }: ScaledFleet, now: number): Demand {
    const loads = [...this.#state.workerLoads].filter(
      ({ record }) => record.fleet === name && !record.pinnedOnly && !isNotificationWorker(record),
    );
    const busy = loads.reduce((sum, { record, tasks }) => sum + Math.min(record.slots, tasks), 0);
    const filled = loads.reduce((sum, load) => {
      const held = spec.resources && this.#state.resources.listNeeds(load);
      const extra = (held ?? []).reduce((more, needs) => more + countSlots(spec, needs) - 1, 0);
      return sum + Math.min(load.record.slots, load.tasks + extra);
    }, 0);
    const ended = loads.reduce((sum, load) => sum + load.ended, 0);
    const last = this.#last.get(name);
    this.#last.set(name, { at: now, ended });
    return {
      startable: this.startable({ spec, agents }),
      busy: filled,
      runMs: estimateRunMs(busy, last === undefined ? undefined : { ms: now - last.at, ended: ended - last.ended }),
    };
  }
}

/** A task of which only two fit on a worker with eight slots counts as four slots. */
function countSlots(spec: FleetSpec, needs: Resources | undefined): number {
  if (needs === undefined) return 1;
  return spec.slots / Math.max(1, Math.min(spec.slots, new ResourceBudget(spec).countFitting(needs)));
}

/** Little's law: the average duration is the concurrency divided by the completion rate. */
function estimateRunMs(busy: number, since: { readonly ms: number; readonly ended: number } | undefined): number {
  if (since === undefined || busy === 0) return DEFAULT_RUN_MS;
  return since.ended > 0 ? (busy * since.ms) / since.ended : Math.max(DEFAULT_RUN_MS, since.ms);
}
