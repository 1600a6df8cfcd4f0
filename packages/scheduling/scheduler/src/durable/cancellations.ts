import type { Cancellation, TaskId, TaskSpec } from '@reeve/tasks';
import { isUnfinished, needsCleanUp, type TaskView } from '../cluster/task-view.ts';

/** A finished or deleted task with unfinished descendants, and its parent or the next ancestor that they name. */
export interface FinishedLink {
  readonly taskId: TaskId;
  readonly parent: TaskId;
  /** When an operator last retried it; 0 if never. */
  readonly retriedZxid: number;
}

/** A `loose` child is cancelled only with `cascade`, and a `clean_up` only with `force`. */
type Child = 'attached' | 'loose' | 'clean_up' | FinishedLink;

interface Family {
  readonly children: Map<TaskId, Child>;
  /** The fewest finished generations that have stood between the parent and an unfinished descendant. */
  gap: number;
  /** The ancestors above the parent, as the spec of a descendant has them. */
  above: readonly TaskId[];
  /** False for a parent that is known to have run or finished without a cancellation. */
  mayBeCancelled: boolean;
}

export interface CancellationsOptions {
  readonly find: (taskId: TaskId) => TaskView | undefined;
  /** Whether the primary is about to cancel a task for its deadline. */
  readonly isOverdue: (view: TaskView) => boolean;
}

const ANCESTORS_MAX = 100;
/**
 * A task that keeps submitting its successor has any number of finished ancestors, and each costs a read. Beyond this many,
 * the line continues with `TaskSpec.ancestors`.
 */
const FINISHED_GENERATIONS_MAX = 8;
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

  /** Whether `holdBack` has stopped a task that `takeReleased` has yet to return. */
  get isHoldingBack(): boolean {
    return this.#held.size > 0;
  }

  /** Call when the spec of an unfinished task is read. A child that arrives late is cancelled too. */
  learnSpec(taskId: TaskId, { parent, ancestors = NONE, attached, cleanUp }: TaskSpec): void {
    this.check(taskId);
    if (parent === undefined || (attached === false && !cleanUp)) return;
    const child = cleanUp ? 'clean_up' : attached ? 'attached' : 'loose';
    this.#link({ taskId, parent }, child, { gap: 0, above: ancestors, mayBeCancelled: true });
  }

  /** Whether a cascade may have to pass through this finished task, whose parent is unknown. */
  needsLink(taskId: TaskId): boolean {
    const { gap = Infinity } = this.#families.get(taskId) ?? {};
    return gap < FINISHED_GENERATIONS_MAX && !this.#parents.has(taskId) && this.#find(taskId)?.finished === true;
  }

  learnLink(link: FinishedLink): void {
    if (this.needsLink(link.taskId)) this.#linkFinished(link);
  }

  /** Lists the parent of an unfinished task, its parent and so on, up to a finished, deleted or detached one. */
  listAncestors(taskId: TaskId): readonly TaskId[] {
    const line = this.#listLine(taskId);
    const end = line.findIndex((id) => !isUnfinished(this.#find(id)));
    return end < 0 ? line : line.slice(0, end + 1);
  }

  /** Call after every change of a task. */
  taskChanged(view: TaskView): void {
    if (this.#parents.size > 0 && (view.finished || !view.hasSpec || this.#isLinkedAsFinished(view.taskId)))
      this.#forget(view.taskId);
    if (this.#families.size > 0) this.#bridge(view.taskId);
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
    const ancestor = this.#listLine(taskId).find((id) => this.#mayCancelChildren(id));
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

  /**
   * Lists the nearest unfinished descendants that a cancellation reaches. A cascade passes through a finished task, unless
   * that was retried after the parent had finished at `finishedZxid`.
   */
  listReached(parent: TaskId, { cascade, force }: Cancellation, finishedZxid = Infinity): readonly TaskId[] {
    const reaches = { attached: true, loose: cascade, clean_up: force };
    const reached: TaskId[] = [];
    const parents = new Set([parent]);
    for (const next of parents) {
      for (const [taskId, child] of this.#families.get(next)?.children ?? NONE) {
        if (typeof child === 'string' && reaches[child]) reached.push(taskId);
        if (typeof child === 'object' && cascade && child.retriedZxid <= finishedZxid) parents.add(taskId);
      }
    }
    return reached;
  }

  /** Lists the ancestors whose cancellation can reach a task, the nearest first. */
  #listLine(taskId: TaskId): readonly TaskId[] {
    const line: TaskId[] = [];
    for (let id = this.#parents.get(taskId); id && line.length < ANCESTORS_MAX; id = this.#parents.get(id))
      line.push(id);
    return line;
  }

  #link({ taskId, parent }: Omit<FinishedLink, 'retriedZxid'>, child: Child, below: Omit<Family, 'children'>): void {
    const family = this.#families.get(parent) ?? {
      children: new Map<TaskId, Child>(),
      gap: below.gap,
      above: below.above,
      mayBeCancelled: below.mayBeCancelled && !isUnfinished(this.#find(parent)),
    };
    family.gap = Math.min(family.gap, below.gap);
    if (below.above.length > family.above.length) family.above = below.above;
    family.children.set(taskId, child);
    this.#families.set(parent, family);
    this.#parents.set(taskId, parent);
    this.check(parent);
    if (isUnfinished(this.#find(parent))) return;
    this.#bridge(parent);
    // Check the ancestors again, because a cascade may have passed through the parent before this child's spec was
    // read.
    for (const id of this.#listLine(parent)) if (this.#families.get(id)?.mayBeCancelled) this.check(id);
  }

  #linkFinished(link: FinishedLink): void {
    // Stop at a cycle, which deleting and resubmitting ids can form.
    if (link.parent === link.taskId || this.#listLine(link.parent).includes(link.taskId)) return;
    const { gap, above, mayBeCancelled } = this.#families.get(link.taskId) as Family;
    this.#link(link, link, { gap: gap + 1, above: above.slice(above.indexOf(link.parent) + 1), mayBeCancelled });
  }

  /** Links a task whose parent will not be read, because it is deleted or too far up, to the next stored ancestor. */
  #bridge(taskId: TaskId): void {
    const { gap = 0, above: [parent] = NONE } = this.#families.get(taskId) ?? {};
    if (parent === undefined || this.#parents.has(taskId)) return;
    const view = this.#find(taskId);
    if (view?.hasSpec !== true || (view.finished && gap >= FINISHED_GENERATIONS_MAX))
      this.#linkFinished({ taskId, parent, retriedZxid: 0 });
  }

  #mayCancelChildren(parent: TaskId): boolean {
    const isPending = this.#unchecked.has(parent) || this.#checking.has(parent);
    if (isPending && this.#families.get(parent)?.mayBeCancelled === true) return true;
    const view = this.#find(parent);
    if (view?.hasSpec !== true || view.finished) return false;
    // Hold the children back while the parent's spec is unread: it may show a missed deadline, or a cancelled ancestor.
    return view.pending?.requirements === undefined || this.#isOverdue(view);
  }

  #check(view: TaskView): void {
    if (!view.cancelRequested && !view.finished) return;
    const family = this.#families.size === 0 ? undefined : this.#families.get(view.taskId);
    if (family !== undefined && view.cancelRequested) family.mayBeCancelled = true;
    if (family !== undefined || (view.phase === 'waiting' && needsCleanUp(view))) this.#unchecked.add(view.taskId);
  }

  #isLinkedAsFinished(taskId: TaskId): boolean {
    const parent = this.#families.has(taskId) ? this.#parents.get(taskId) : undefined;
    return parent !== undefined && typeof this.#families.get(parent)?.children.get(taskId) === 'object';
  }

  /** Also drops the finished ancestors that have no other unfinished descendant. */
  #forget(taskId: TaskId): void {
    for (let child = taskId, parent = this.#parents.get(child); parent; parent = this.#parents.get(child)) {
      this.#parents.delete(child);
      const siblings = this.#families.get(parent)?.children;
      siblings?.delete(child);
      if (siblings?.size !== 0) return;
      this.#families.delete(parent);
      if (isUnfinished(this.#find(parent))) return;
      child = parent;
    }
  }
}
