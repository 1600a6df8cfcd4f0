import type { TaskId } from '@reeve/tasks';
import type { TaskView } from '../cluster/task-view.ts';
import type { KeptTask } from './retained-tasks.ts';

const NONE: readonly KeptTask[] = [];

/** Finished tasks that stay because of their parents. */
export class FinishedChildren {
  readonly #byParent = new Map<TaskId, Map<TaskView, KeptTask>>();
  readonly #parents = new Map<TaskView, TaskId>();

  add(task: KeptTask, parent: TaskId): void {
    const siblings = this.#byParent.get(parent) ?? new Map<TaskView, KeptTask>();
    this.#byParent.set(parent, siblings.set(task.view, task));
    this.#parents.set(task.view, parent);
  }

  /** A task, which may be in here, is finished no longer. */
  remove(view: TaskView): void {
    const parent = this.#parents.get(view);
    if (parent === undefined) return;
    this.#parents.delete(view);
    const siblings = this.#byParent.get(parent);
    siblings?.delete(view);
    if (siblings?.size === 0) this.#byParent.delete(parent);
  }

  /** Takes out all children of a task. */
  take(parent: TaskId): Iterable<KeptTask> {
    const children = this.#byParent.get(parent);
    if (children === undefined) return NONE;
    this.#byParent.delete(parent);
    for (const view of children.keys()) this.#parents.delete(view);
    return children.values();
  }
}
