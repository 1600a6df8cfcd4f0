import type { TaskId } from '@reeve/tasks';
import { parseWorkflowName } from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';

/** Where a task stands, as far as existence of znodes tells. */
export type Phase =
  /** Nobody has asked for it (any more); a wish or a leftover may still be there. */
  'absent' | 'waiting' | 'assigned' | 'finished';

/** What the tree says of one task. Changed by the cluster state alone. */
export class TaskView {
  readonly taskId: TaskId;
  asked = false;
  finished = false;
  retried = false;
  cancelWanted = false;
  /** An attempt has saved something for the next. */
  saved = false;
  /** Who has an assignment of it. */
  workerId: string | undefined = undefined;
  /** What the primary has read of it; kept by its scheduler state. */
  pending: PendingTask | undefined = undefined;

  constructor(taskId: TaskId) {
    this.taskId = taskId;
  }

  get phase(): Phase {
    if (this.finished) return 'finished';
    if (this.workerId !== undefined) return 'assigned';
    return this.asked ? 'waiting' : 'absent';
  }

  get isEmpty(): boolean {
    return (
      !(this.asked || this.finished || this.retried || this.cancelWanted || this.saved) && this.workerId === undefined
    );
  }
}

/**
 * Whether a task that waits is given to nobody, as somebody has cancelled it. A workflow that was begun still is: whoever has it
 * ends its steps, and cleans up.
 */
export function isCancelled({ cancelWanted, retried, pending }: TaskView): boolean {
  const handler = pending?.requirements?.handler;
  const isBegunWorkflow = retried && handler !== undefined && parseWorkflowName(handler) !== undefined;
  return cancelWanted && !isBegunWorkflow;
}
