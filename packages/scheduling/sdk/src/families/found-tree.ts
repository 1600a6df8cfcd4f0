import type { FoundChild, TaskId } from '@reeve/tasks';
import { ReeveError } from '../reeve-error.ts';

/** About 200 KiB of a request. */
const TASKS_MAX = 4_000;

/** Collects the descendants of a retried task that are in no record, with the ancestors that lead to them. */
export class FoundTree {
  readonly #parents = new Map<TaskId, TaskId>();
  readonly #children = new Map<TaskId, Set<TaskId>>();
  #size = 0;

  /** Add parents before their children. */
  add(taskId: TaskId, { parent, isUnrecorded }: { readonly parent: TaskId; readonly isUnrecorded: boolean }): void {
    this.#parents.set(taskId, parent);
    if (!isUnrecorded) return;
    for (let child = taskId, above = this.#parents.get(child); above; child = above, above = this.#parents.get(child)) {
      const siblings = this.#children.get(above) ?? new Set<TaskId>();
      if (siblings.has(child)) return;
      this.#children.set(above, siblings.add(child));
      this.#size += 1;
    }
  }

  listBelow(parent: TaskId): readonly FoundChild[] | undefined {
    const children = this.#children.get(parent);
    return children && [...children].map((taskId) => ({ taskId, found: this.listBelow(taskId) }));
  }

  findRefusal(root: TaskId): ReeveError | undefined {
    if (this.#size <= TASKS_MAX) return undefined;
    const advice = 'Retry those children first, or retry the task with `fresh` (--fresh).';
    const message = `Task ${root} has more than ${TASKS_MAX} failed children with their own id from a worker of version 1.2.`;
    return new ReeveError({ code: 'task_not_resumable', taskId: root, advice }, message);
  }
}
