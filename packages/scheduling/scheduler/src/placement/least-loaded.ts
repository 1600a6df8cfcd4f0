import { Heap } from '@reeve/base';
import type { TaskRequirements } from '@reeve/tasks';
import { Rank, type WorkerGroup } from './worker-group.ts';
import type { WorkerLoad } from './worker-load.ts';

/** Finds the least loaded worker of several groups during one plan, in which loads only grow. */
export class LeastLoaded {
  /** The first worker of each group, refreshed when it reaches the top. */
  readonly #firsts = new Heap<Rank>(Rank.isLighter);

  constructor(groups: readonly WorkerGroup[]) {
    for (const group of groups) {
      const load = group.pick('no_slot');
      if (load !== undefined) this.#firsts.push(new Rank(load, group));
    }
  }

  /** Returns the worker for the next task, or undefined if all are full. */
  pick(prefetch: TaskRequirements['prefetch']): WorkerLoad | undefined {
    for (let first = this.#firsts.pop(); first !== undefined; first = this.#firsts.pop()) {
      const load = first.group.pick(prefetch);
      if (load === undefined) continue;
      const current = new Rank(load, first.group);
      this.#firsts.push(current);
      if (!Rank.isLighter(first, current)) return load;
    }
    return undefined;
  }
}
