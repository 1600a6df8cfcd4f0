import { findWeight, type HeldShare, type TaskSpec, toRequirements, type Weights } from '@reeve/tasks';

/** The running tasks of one fairness key in one queue. */
export interface SlotShare extends HeldShare {
  readonly queue: string;
  /** Absent for the tasks without a fairness key. */
  readonly fairnessKey?: string;
}

type Counts = { total: number; readonly byKey: Map<string | undefined, number> };

/** How the running tasks of each queue are divided among fairness keys. Workflows hold no slot, so they do not count. */
export class SlotShares {
  readonly #queues = new Map<string, Counts>();
  readonly #weights: Weights;

  constructor(running: Iterable<TaskSpec>, weights: Weights) {
    this.#weights = weights;
    for (const spec of running) {
      if (toRequirements(spec).prefetch === 'no_slot') continue;
      const counts = this.#queues.getOrInsert(spec.queue, { total: 0, byKey: new Map() });
      counts.total += 1;
      counts.byKey.set(spec.fairnessKey, (counts.byKey.get(spec.fairnessKey) ?? 0) + 1);
    }
  }

  find({ queue, fairnessKey }: Pick<TaskSpec, 'queue' | 'fairnessKey'>): HeldShare {
    const counts = this.#queues.get(queue);
    const running = counts?.byKey.get(fairnessKey) ?? 0;
    return { weight: findWeight(fairnessKey, this.#weights), running, total: counts?.total ?? 0 };
  }

  /** Lists the keys with running tasks by queue, largest share first. */
  list(): readonly SlotShare[] {
    const shares = [...this.#queues].flatMap(([queue, { byKey }]) =>
      [...byKey.keys()].map((fairnessKey): SlotShare => {
        const tenant = { queue, ...(fairnessKey !== undefined && { fairnessKey }) };
        return { ...tenant, ...this.find(tenant) };
      }),
    );
    return shares.sort((a, b) => (a.queue === b.queue ? b.running - a.running : a.queue < b.queue ? -1 : 1));
  }
}
