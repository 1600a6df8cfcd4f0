import type { TaskId } from '@reeve/tasks';
import { isUnfinished, type Phase, type TaskView } from '../cluster/task-view.ts';

/**
 * `due`: the primary has to examine it. `busy`: it is doing so, and with `stale` the task has changed meanwhile. `ready`:
 * the task may get a worker. A list holds the tasks that it waits for; only the last one is watched.
 */
type Stage = 'due' | 'busy' | 'stale' | 'ready' | TaskId[];

const NONE: readonly never[] = [];

/** Tracks the tasks that have a request to the primary, and keeps them out of the backlog until it is carried out. */
export class FamilyRequests {
  readonly #find: (taskId: TaskId) => TaskView | undefined;
  readonly #stages = new Map<TaskView, Stage>();
  readonly #due = new Set<TaskView>();
  readonly #watchers = new Map<TaskId, Set<TaskView>>();
  #released: TaskView[] = [];

  constructor(find: (taskId: TaskId) => TaskView | undefined) {
    this.#find = find;
  }

  /** Call after every change of a task, and for each task at the start of a term. */
  taskChanged(view: TaskView, before: Phase): void {
    if (this.#stages.size === 0 && !view.hasRequest) return;
    const stage = this.#stages.get(view);
    if (stage === 'busy' && (!view.hasRequest || view.phase !== before)) this.#stages.set(view, 'stale');
    else if (stage !== 'busy' && stage !== 'stale' && (!view.hasRequest || !stage || view.phase !== before))
      this.#reset(view);
    const watchers = isUnfinished(view) ? undefined : this.#watchers.get(view.taskId);
    if (watchers === undefined) return;
    this.#watchers.delete(view.taskId);
    for (const watcher of watchers) this.#watchNext(watcher);
  }

  /** Whether a waiting task has to stay out of the backlog. It enters when its request is deleted, or `takeReleased` returns it. */
  holdBack(view: TaskView): boolean {
    return view.hasRequest && this.#stages.get(view) !== 'ready';
  }

  /** Takes the tasks whose request has to be examined. Follow with `finish` for each. */
  takeDue(countMax: number): readonly TaskView[] {
    if (this.#due.size === 0) return NONE;
    const views: TaskView[] = [];
    for (const view of this.#due) if (views.push(view) === countMax) break;
    for (const view of views) this.begin(view);
    return views;
  }

  /** Marks a request as being worked on. Follow with `finish`. */
  begin(view: TaskView): void {
    this.#due.delete(view);
    this.#stages.set(view, 'busy');
  }

  /** @param next `ready`, or the tasks that have to finish before the request is examined again */
  finish(view: TaskView, next: 'ready' | readonly TaskId[]): void {
    if (this.#stages.get(view) !== 'busy' || !view.hasRequest) return this.#reset(view);
    this.#stages.set(view, next === 'ready' ? next : [...next]);
    if (next === 'ready') this.#released.push(view);
    else this.#watchNext(view);
  }

  /** Returns the waiting tasks that have become ready. */
  takeReleased(): readonly TaskView[] {
    if (this.#released.length === 0) return NONE;
    const released = this.#released;
    this.#released = [];
    return released.filter(({ phase }) => phase === 'waiting');
  }

  #reset(view: TaskView): void {
    if (view.hasRequest) {
      this.#stages.set(view, 'due');
      this.#due.add(view);
    } else if (this.#stages.delete(view)) this.#due.delete(view);
  }

  #watchNext(view: TaskView): void {
    const awaited = this.#stages.get(view);
    if (!Array.isArray(awaited)) return;
    for (let last = awaited.at(-1); last !== undefined; awaited.pop(), last = awaited.at(-1)) {
      if (!isUnfinished(this.#find(last))) continue;
      this.#watchers.set(last, (this.#watchers.get(last) ?? new Set<TaskView>()).add(view));
      return;
    }
    this.#reset(view);
  }
}
