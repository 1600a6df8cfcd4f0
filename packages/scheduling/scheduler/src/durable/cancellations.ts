import type { TaskId, TaskSpec } from '@reeve/tasks';
import { needsCleanUp, type TaskView } from '../cluster/task-view.ts';

/** An unfinished task that a cancellation of its parent may reach. */
export interface Child {
  readonly taskId: TaskId;
  /** Otherwise it is cancelled only with `cascade`. */
  readonly isAttached: boolean;
}

const ANCESTORS_MAX = 100;

/**
 * Finds the tasks whose cancellation the primary has to read: parents of unfinished tasks, to which it may cascade, and
 * tasks with clean-up steps, which `force` skips.
 */
export class Cancellations {
  readonly #find: (taskId: TaskId) => TaskView | undefined;
  /** By parent: whether each child is attached. */
  readonly #children = new Map<TaskId, Map<TaskId, boolean>>();
  readonly #parents = new Map<TaskId, TaskId>();
  readonly #unchecked = new Set<TaskId>();

  constructor(find: (taskId: TaskId) => TaskView | undefined) {
    this.#find = find;
  }

  /** Call when the spec of an unfinished task is read. A child that arrives late is cancelled too. */
  learnSpec(taskId: TaskId, { parent, attached }: TaskSpec): void {
    this.check(taskId);
    if (parent === undefined || attached === false) return;
    this.#parents.set(taskId, parent);
    const siblings = this.#children.get(parent) ?? new Map<TaskId, boolean>();
    this.#children.set(parent, siblings.set(taskId, attached === true));
    this.check(parent);
  }

  /** Lists the parent of an unfinished task, its parent and so on, up to a finished or detached one. */
  listAncestors(taskId: TaskId): readonly TaskId[] {
    const ancestors: TaskId[] = [];
    for (let id = this.#parents.get(taskId); id && ancestors.length < ANCESTORS_MAX; id = this.#parents.get(id))
      ancestors.push(id);
    return ancestors;
  }

  /** Call after every change of a task. */
  taskChanged(view: TaskView): void {
    if (this.#parents.size > 0 && (view.finished || !view.hasSpec)) this.#forget(view.taskId);
    this.#check(view);
  }

  /** Has the task's cancellation read again, if it matters. */
  check(taskId: TaskId): void {
    const view = this.#find(taskId);
    if (view !== undefined) this.#check(view);
  }

  /** Takes the tasks whose cancellation request or status has to be read. */
  takeUnchecked(countMax: number): readonly TaskId[] {
    const taken: TaskId[] = [];
    for (const taskId of this.#unchecked) {
      if (taken.length === countMax) break;
      this.#unchecked.delete(taskId);
      taken.push(taskId);
    }
    return taken;
  }

  childrenOf(parent: TaskId): readonly Child[] {
    return [...(this.#children.get(parent) ?? [])].map(([taskId, isAttached]) => ({ taskId, isAttached }));
  }

  #check(view: TaskView): void {
    if (!view.cancelRequested && !view.finished) return;
    const isParent = this.#children.size > 0 && this.#children.has(view.taskId);
    if (isParent || (view.phase === 'waiting' && needsCleanUp(view))) this.#unchecked.add(view.taskId);
  }

  #forget(taskId: TaskId): void {
    const parent = this.#parents.get(taskId);
    if (parent === undefined) return;
    this.#parents.delete(taskId);
    const siblings = this.#children.get(parent);
    siblings?.delete(taskId);
    if (siblings?.size === 0) this.#children.delete(parent);
  }
}
