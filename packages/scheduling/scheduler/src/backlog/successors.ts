import type { TaskId } from '@reeve/tasks';
import { isUnfinished, type TaskView } from '../cluster/task-view.ts';
import type { PendingTask } from './pending-task.ts';

const NONE: readonly never[] = [];

/** Tasks that took their deduplication key from a cancelled task, and wait until that task has finished. */
export class Successors {
  readonly #find: (taskId: TaskId) => TaskView | undefined;
  readonly #byPredecessor = new Map<TaskId, Set<TaskId>>();

  constructor(find: (taskId: TaskId) => TaskView | undefined) {
    this.#find = find;
  }

  /** Whether the task has to wait. If so, `takeReleased` returns it later. */
  holdBack({ taskId, follows }: PendingTask): boolean {
    if (follows === undefined || !isUnfinished(this.#find(follows))) return false;
    this.#byPredecessor.set(follows, (this.#byPredecessor.get(follows) ?? new Set<TaskId>()).add(taskId));
    return true;
  }

  /** Call after every change of a task. Returns the waiting tasks that it has stopped holding back. */
  takeReleased(view: TaskView): readonly TaskView[] {
    const successors = this.#byPredecessor.size === 0 ? undefined : this.#byPredecessor.get(view.taskId);
    if (successors === undefined || isUnfinished(view)) return NONE;
    this.#byPredecessor.delete(view.taskId);
    return [...successors].flatMap((taskId) => this.#find(taskId) ?? []).filter(({ phase }) => phase === 'waiting');
  }
}
