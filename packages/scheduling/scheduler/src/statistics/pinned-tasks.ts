import { findPin, type Pin, type PinCount, type TaskSpec, toPinKey } from '@reeve/tasks';
import { isUnfinished, type TaskView } from '../cluster/task-view.ts';

interface PinCounter {
  readonly pin: Pin;
  readonly key: string;
  tasks: number;
}

/** Counts the unfinished pinned tasks. A task whose spec was rewritten keeps its count until the new spec is read. */
export class PinnedTasks {
  readonly #counters = new Map<string, PinCounter>();
  readonly #tasks = new Map<TaskView, PinCounter>();

  list(): readonly PinCount[] {
    return Array.from(this.#counters.values(), ({ pin, tasks }) => ({ ...pin, tasks }));
  }

  learn(view: TaskView, spec: TaskSpec): void {
    this.forget(view);
    const pin = findPin(spec);
    if (pin === undefined || !isUnfinished(view)) return;
    const key = toPinKey(pin);
    const counter = this.#counters.get(key) ?? { pin, key, tasks: 0 };
    counter.tasks += 1;
    this.#counters.set(key, counter);
    this.#tasks.set(view, counter);
  }

  forget(view: TaskView): void {
    const counter = this.#tasks.size === 0 ? undefined : this.#tasks.get(view);
    if (counter === undefined) return;
    this.#tasks.delete(view);
    counter.tasks -= 1;
    if (counter.tasks === 0) this.#counters.delete(counter.key);
  }
}
