import { Heap } from '@reeve/base';
import { goesFirst, type PendingTask } from './pending-task.ts';

/** Ready tasks that are blocked by a concurrency key, in start order. */
export class ParkedTasks {
  readonly #byKey = new Map<string, Heap<PendingTask>>();

  /** The keys that may have parked tasks. */
  get keys(): Iterable<string> {
    return this.#byKey.keys();
  }

  /** Parks a task until `key` has capacity. */
  add(task: PendingTask, key: string): void {
    const tasks = this.#byKey.get(key) ?? new Heap<PendingTask>(goesFirst);
    if (tasks.peek() === undefined) this.#byKey.set(key, tasks);
    tasks.push(task);
  }

  /**
   * Takes tasks in order until `countMax` of them can start, so that those that cannot do not block the others. Drops
   * stale entries.
   */
  take(key: string, countMax: number, canStart: (task: PendingTask) => boolean): readonly PendingTask[] {
    const tasks = this.#byKey.get(key);
    const taken: PendingTask[] = [];
    let starting = 0;
    while (tasks !== undefined && starting < countMax) {
      const task = tasks.pop();
      if (task === undefined) break;
      if (task.stage !== 'parked' || task.parkedUnder !== key) continue;
      task.stage = 'away';
      taken.push(task);
      if (canStart(task)) starting += 1;
    }
    if (tasks?.peek() === undefined) this.#byKey.delete(key);
    return taken;
  }
}
