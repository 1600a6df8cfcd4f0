import { Contenders } from '../fairness/contenders.ts';
import { FairQueue } from '../fairness/fair-queue.ts';
import type { PendingTask } from './pending-task.ts';

/** Ready tasks that are blocked by a key, in start order. Tenants that share a key share it fairly. */
export class ParkedTasks {
  /** For each key, one `FairQueue` per queue that has such tasks. */
  readonly #byKey = new Map<string, readonly FairQueue[]>();

  /** The keys that have parked tasks. */
  get keys(): Iterable<string> {
    return this.#byKey.keys();
  }

  /** Parks a task until `key` has capacity. */
  add(task: PendingTask, key: string): void {
    (this.#find(task, key) ?? this.#open(key)).add(task);
  }

  /** Removes a task that is parked under `key`, and sets its stage to `away`. */
  remove(task: PendingTask, key: string): void {
    const tasks = this.#find(task, key);
    task.stage = 'away';
    tasks?.remove(task);
    if (tasks === undefined || tasks.queue !== undefined) return;
    const others = this.#byKey.get(key)?.filter((other) => other !== tasks) ?? [];
    if (others.length > 0) this.#byKey.set(key, others);
    else this.#byKey.delete(key);
  }

  /** Returns the task that is next for `key`. */
  first(key: string): PendingTask | undefined {
    const sources = this.#byKey.get(key);
    if (sources === undefined) return undefined;
    return (sources.length === 1 ? sources[0] : new Contenders(sources).first)?.peek();
  }

  /** Yields the tasks that are parked under `key`, in arbitrary order. */
  *tasks(key: string): Iterable<PendingTask> {
    for (const source of this.#byKey.get(key) ?? []) yield* source.tasks();
  }

  /** Takes tasks in order until `countMax` of them can start, so that those that cannot do not block the others. */
  take(key: string, countMax: number, canStart: (task: PendingTask) => boolean): readonly PendingTask[] {
    const sources = this.#byKey.get(key);
    if (sources === undefined || countMax <= 0) return [];
    const contenders = new Contenders(sources);
    const taken: PendingTask[] = [];
    for (let starting = 0; starting < countMax; contenders.settle()) {
      const task = contenders.first?.peek();
      if (task === undefined) break;
      this.remove(task, key);
      taken.push(task);
      if (canStart(task)) starting += 1;
    }
    return taken;
  }

  #find({ tenant }: PendingTask, key: string): FairQueue | undefined {
    return this.#byKey.get(key)?.find(({ queue }) => queue === tenant?.queue);
  }

  #open(key: string): FairQueue {
    const tasks = new FairQueue(({ stage, parkedUnder }) => stage === 'parked' && parkedUnder === key);
    this.#byKey.set(key, (this.#byKey.get(key) ?? []).concat(tasks));
    return tasks;
  }
}
