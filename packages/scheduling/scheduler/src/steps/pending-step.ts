import type { PermitRecord, StepWait, TaskId } from '@reeve/tasks';
import { PendingTask } from '../backlog/pending-task.ts';
import type { Charge } from '../gates/token-buckets.ts';

/** The znode through which a running attempt waits for a step, or holds its room. */
export interface Permit {
  readonly path: string;
  readonly version: number;
  readonly record: PermitRecord;
}

/** The room that a step has taken in the limits of its keys. */
export type Room =
  /** It is kept for a task that has to resume first. The tokens do not refill meanwhile. */
  | { readonly kind: 'offered'; readonly charges: readonly Charge[] }
  /** The grant is being written. */
  | { readonly kind: 'granting' }
  | { readonly kind: 'granted' };

/** One try of a step with keys. To the gates it is a task that needs no worker, and was submitted when it began to wait. */
export class PendingStep extends PendingTask {
  readonly wait: StepWait;
  /** Absent while its task is suspended, and until the replay has reached the step. */
  permit: Permit | undefined = undefined;
  room: Room | undefined = undefined;
  /** The keys for which it uses the concurrency slot of its own task. */
  borrowedKeys: readonly string[] = [];

  constructor(taskId: TaskId, wait: StepWait) {
    super(taskId);
    this.wait = wait;
  }

  /** Whether an attempt would start it at once. */
  get isAwaited(): boolean {
    return this.permit?.record.state === 'waiting';
  }

  get isRunning(): boolean {
    return this.room !== undefined && this.room.kind !== 'offered';
  }

  override get keys(): readonly string[] {
    return this.wait.keys;
  }

  override get keptKeys(): readonly string[] {
    return this.borrowedKeys;
  }

  override get cost(): StepWait['cost'] {
    return this.wait.cost;
  }

  override get queuedAt(): number {
    return this.wait.since;
  }
}
