import { Heap } from '@reeve/base';
import { goesFirst, type PendingTask } from './pending-task.ts';

/** The ready tasks that wait for a place under a key, in the order in which they are to start. */
export class ParkedTasks {
  readonly #byKey = new Map<string, Heap<PendingTask>>();

  /** The keys that tasks may wait for. */
  get keys(): Iterable<string> {
    return this.#byKey.keys();
  }

  /** A task waits until `key` has room. */
  add(task: PendingTask, key: string): void {
    const tasks = this.#byKey.get(key) ?? new Heap<PendingTask>(goesFirst);
    if (tasks.peek() === undefined) this.#byKey.set(key, tasks);
    tasks.push(task);
  }

  /**
   * Takes the tasks that go first, until `countMax` of them can start: the others do not keep a place from them. Those that
   * stopped waiting for the key fall out here.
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
