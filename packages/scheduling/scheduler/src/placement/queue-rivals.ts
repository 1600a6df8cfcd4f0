import type { ReadyQueue } from '../backlog/ready-queue.ts';
import type { GroupOwner } from './worker-group.ts';

/** The queues that compete for each class of workers during one plan. */
export class QueueRivals {
  #byClass: Map<GroupOwner, Set<string>> | undefined;

  add({ groups, requirements }: ReadyQueue): void {
    for (const { workerClass } of groups) {
      if (workerClass.queues.length === 1) continue;
      this.#byClass ??= new Map();
      this.#byClass.set(workerClass, (this.#byClass.get(workerClass) ?? new Set<string>()).add(requirements.queue));
    }
  }

  /** Returns the slots that a ready queue gets if all its workers are shared evenly. Undefined without a rival. */
  findShare({ groups }: ReadyQueue): number | undefined {
    if (this.#byClass === undefined) return undefined;
    let [share, hasRival] = [0, false];
    for (const { workerClass } of groups) {
      const queues = this.#byClass.get(workerClass)?.size ?? 1;
      share += workerClass.slots / queues;
      hasRival ||= queues > 1;
    }
    return hasRival ? share : undefined;
  }
}
