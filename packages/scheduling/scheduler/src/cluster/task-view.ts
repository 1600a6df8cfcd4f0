import { parseWorkflowName, type TaskId } from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';

/** A task's phase, derived from which of its znodes exist. */
export type Phase =
  /** It has no spec. A cancellation request or other leftover may still exist. */
  'absent' | 'waiting' | 'assigned' | 'finished';

/** Which znodes of one task exist. Only the cluster state changes it. */
export class TaskView {
  readonly taskId: TaskId;
  hasSpec = false;
  finished = false;
  retried = false;
  cancelRequested = false;
  hasCheckpoint = false;
  /** The worker that it is assigned to. */
  workerId: string | undefined = undefined;
  /** The records that the primary has read. Maintained by the scheduler state. */
  pending: PendingTask | undefined = undefined;

  constructor(taskId: TaskId) {
    this.taskId = taskId;
  }

  get phase(): Phase {
    if (this.finished) return 'finished';
    if (this.workerId !== undefined) return 'assigned';
    return this.hasSpec ? 'waiting' : 'absent';
  }

  get isEmpty(): boolean {
    return (
      !(this.hasSpec || this.finished || this.retried || this.cancelRequested || this.hasCheckpoint) &&
      this.workerId === undefined
    );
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
