import type { TaskId, TaskSpec } from '@reeve/tasks';
import { isUnfinished, needsCleanUp, type TaskView } from '../cluster/task-view.ts';

/** An unfinished task that a cancellation of its parent may reach. */
export interface Child {
  readonly taskId: TaskId;
  /** Otherwise it is cancelled only with `cascade`. */
  readonly isAttached: boolean;
}

interface Family {
  /** Whether each child is attached. */
  readonly children: Map<TaskId, boolean>;
  /** False for a parent that is known to have run or finished without a cancellation. */
  mayBeCancelled: boolean;
}

export interface CancellationsOptions {
  readonly find: (taskId: TaskId) => TaskView | undefined;
  /** Whether the primary is about to cancel a task for its deadline. */
  readonly isOverdue: (view: TaskView) => boolean;
}

const ANCESTORS_MAX = 100;
const NONE: readonly never[] = [];

/**
 * Finds the tasks whose cancellation the primary has to read: parents of unfinished tasks, to which it may cascade, and
 * tasks with clean-up steps, which `force` skips. Holds back their descendants until the cancellation is passed on.
 */
export class Cancellations {
  readonly #find: (taskId: TaskId) => TaskView | undefined;
  readonly #isOverdue: (view: TaskView) => boolean;
  /** By parent. */
  readonly #families = new Map<TaskId, Family>();
  readonly #parents = new Map<TaskId, TaskId>();
  readonly #unchecked = new Set<TaskId>();
  readonly #checking = new Set<TaskId>();
  /** By the ancestor that holds them back. */
  readonly #held = new Map<TaskId, Set<TaskId>>();

  constructor({ find, isOverdue }: CancellationsOptions) {
    this.#find = find;
    this.#isOverdue = isOverdue;
  }

  /** Call when the spec of an unfinished task is read. A child that arrives late is cancelled too. */
  learnSpec(taskId: TaskId, { parent, attached }: TaskSpec): void {
    this.check(taskId);
    if (parent === undefined || attached === false) return;
    this.#parents.set(taskId, parent);
    if (!this.#families.has(parent))
      this.#families.set(parent, { children: new Map(), mayBeCancelled: !isUnfinished(this.#find(parent)) });
    this.#families.get(parent)?.children.set(taskId, attached === true);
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

  /** Takes the tasks whose cancellation request or status has to be read. Follow with `endCheck`. */
  takeUnchecked(countMax: number): readonly TaskId[] {
    const taken: TaskId[] = [];
    for (const taskId of this.#unchecked) {
      if (taken.length === countMax) break;
      this.#unchecked.delete(taskId);
      this.#checking.add(taskId);
      taken.push(taskId);
    }
    return taken;
  }

  /** Call when the cancellations of the taken tasks have been passed on. */
  endCheck(cancelled: ReadonlySet<TaskId>): void {
    for (const taskId of this.#checking) {
      const family = this.#families.get(taskId);
      if (family && !cancelled.has(taskId) && !this.#find(taskId)?.cancelRequested) family.mayBeCancelled = false;
    }
    this.#checking.clear();
  }

  /** Whether a task has to wait, because a cancellation may be on its way to it. If so, `takeReleased` returns it later. */
  holdBack(taskId: TaskId): boolean {
    if (this.#parents.size === 0) return false;
    const ancestor = this.listAncestors(taskId).find((id) => this.#mayCancelChildren(id));
    if (ancestor === undefined) return false;
    this.#held.set(ancestor, (this.#held.get(ancestor) ?? new Set<TaskId>()).add(taskId));
    return true;
  }

  /** Returns the waiting tasks whose ancestor has stopped holding them back. */
  takeReleased(): readonly TaskView[] {
    if (this.#held.size === 0) return NONE;
    const released: TaskView[] = [];
    for (const [ancestor, taskIds] of this.#held) {
      if (this.#mayCancelChildren(ancestor)) continue;
      this.#held.delete(ancestor);
      for (const taskId of taskIds) {
        const view = this.#find(taskId);
        if (view?.phase === 'waiting') released.push(view);
      }
    }
    return released;
  }

  childrenOf(parent: TaskId): readonly Child[] {
    return [...(this.#families.get(parent)?.children ?? [])].map(([taskId, isAttached]) => ({ taskId, isAttached }));
  }

  #mayCancelChildren(parent: TaskId): boolean {
    const isPending = this.#unchecked.has(parent) || this.#checking.has(parent);
    if (isPending && this.#families.get(parent)?.mayBeCancelled === true) return true;
    const view = this.#find(parent);
    if (view?.hasSpec !== true || view.finished) return false;
    // An unread spec may name a deadline, or a parent that is cancelled.
    return view.pending?.requirements === undefined || this.#isOverdue(view);
  }

  #check(view: TaskView): void {
    if (!view.cancelRequested && !view.finished) return;
    const family = this.#families.size === 0 ? undefined : this.#families.get(view.taskId);
    if (family !== undefined && view.cancelRequested) family.mayBeCancelled = true;
    if (family !== undefined || (view.phase === 'waiting' && needsCleanUp(view))) this.#unchecked.add(view.taskId);
  }

  #forget(taskId: TaskId): void {
    const parent = this.#parents.get(taskId);
    if (parent === undefined) return;
    this.#parents.delete(taskId);
    const siblings = this.#families.get(parent)?.children;
    siblings?.delete(taskId);
    if (siblings?.size === 0) this.#families.delete(parent);
  }
}
