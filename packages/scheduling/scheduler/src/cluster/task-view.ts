import { parseWorkflowName, type TaskId } from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';

/** A task's phase, derived from which of its znodes exist. */
export type Phase =
  /** It has no spec. A cancellation request or other leftover may still exist. */
  'absent' | 'waiting' | 'assigned' | 'finished';

/** One bit for each znode of a task, because every master holds a view of every task. */
const BITS = { hasSpec: 1, finished: 2, retried: 4, cancelRequested: 8, hasCheckpoint: 16 } as const;

/** The name under which a view reports that one of the task's znodes exists. */
export type Flag = keyof typeof BITS;

/** Which znodes of one task exist. Only the cluster state changes it. */
export class TaskView {
  readonly taskId: TaskId;
  #flags = 0;
  /** The worker that it is assigned to. */
  workerId: string | undefined = undefined;
  /** The records that the primary has read. Maintained by the scheduler state. */
  pending: PendingTask | undefined = undefined;

  constructor(taskId: TaskId) {
    this.taskId = taskId;
  }

  get hasSpec(): boolean {
    return (this.#flags & BITS.hasSpec) !== 0;
  }

  get finished(): boolean {
    return (this.#flags & BITS.finished) !== 0;
  }

  get retried(): boolean {
    return (this.#flags & BITS.retried) !== 0;
  }

  get cancelRequested(): boolean {
    return (this.#flags & BITS.cancelRequested) !== 0;
  }

  get hasCheckpoint(): boolean {
    return (this.#flags & BITS.hasCheckpoint) !== 0;
  }

  setFlag(flag: Flag, now: 'there' | 'gone'): void {
    this.#flags = now === 'there' ? this.#flags | BITS[flag] : this.#flags & ~BITS[flag];
  }

  get phase(): Phase {
    if (this.finished) return 'finished';
    if (this.workerId !== undefined) return 'assigned';
    return this.hasSpec ? 'waiting' : 'absent';
  }

  get isEmpty(): boolean {
    return this.#flags === 0 && this.workerId === undefined;
  }
}

/**
 * Whether a cancellation request keeps a waiting task from being assigned. A started workflow is still assigned, so
 * that its worker can cancel the steps and clean up.
 */
export function isCancelled({ cancelRequested, retried, pending }: TaskView): boolean {
  const handler = pending?.requirements?.handler;
  const isBegunWorkflow = retried && handler !== undefined && parseWorkflowName(handler) !== undefined;
  return cancelRequested && !isBegunWorkflow;
}
