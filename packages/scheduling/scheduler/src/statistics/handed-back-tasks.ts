import { findHandBack, HAND_BACK_MS_MAX, type MissingChangeCount, type RetryRecord } from '@reeve/tasks';
import type { TaskView } from '../cluster/task-view.ts';

interface ChangeCounter {
  readonly key: string;
  readonly queue: string;
  readonly change: string;
  tasks: number;
}

/**
 * Counts the tasks that their last worker has handed back, because it lacks their branch of a `changed()` call or a key. Such
 * a task spends much of its time on workers that hand it back again, so it stays counted at the start of each assignment.
 */
export class HandedBackTasks {
  readonly #counters = new Map<string, ChangeCounter>();
  readonly #tasks = new Map<TaskView, ChangeCounter>();
  /** When each assigned task stops counting, earliest first. Undefined until the next round. */
  readonly #assigned = new Map<TaskView, number | undefined>();

  /** When `expire` has to be called next. */
  get dueAt(): number | undefined {
    return this.#assigned.size === 0 ? undefined : (this.#assigned.values().next().value ?? 0);
  }

  list(): readonly MissingChangeCount[] {
    return Array.from(this.#counters.values(), ({ queue, change, tasks }) => ({ queue, change, tasks }));
  }

  /** Takes the current retry record of a waiting task. */
  learn(view: TaskView, queue: string, retry: RetryRecord | undefined): void {
    this.#forget(view);
    const change = retry && findHandBack(retry);
    if (change === undefined) return;
    const key = JSON.stringify([queue, change]);
    const counter = this.#counters.get(key) ?? { key, queue, change, tasks: 0 };
    counter.tasks += 1;
    this.#counters.set(key, counter);
    this.#tasks.set(view, counter);
  }

  phaseChanged(view: TaskView): void {
    if (this.#tasks.size === 0 || !this.#tasks.has(view)) return;
    if (view.phase === 'assigned') this.#assigned.set(view, undefined);
    else if (view.phase === 'waiting') this.#assigned.delete(view);
    else this.#forget(view);
  }

  /** Stops counting a task once a worker has run it for `HAND_BACK_MS_MAX`. A worker without its `changed()` call returns it sooner. */
  expire(now: number): void {
    for (const [view, until] of this.#assigned) {
      if (until === undefined) this.#assigned.set(view, now + HAND_BACK_MS_MAX);
      else if (until <= now) this.#forget(view);
    }
  }

  #forget(view: TaskView): void {
    const counter = this.#tasks.size === 0 ? undefined : this.#tasks.get(view);
    if (counter === undefined) return;
    this.#tasks.delete(view);
    this.#assigned.delete(view);
    counter.tasks -= 1;
    if (counter.tasks === 0) this.#counters.delete(counter.key);
  }
}
