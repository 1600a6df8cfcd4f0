import type { Outcome, Tags, TaskId } from '@reeve/tasks';

/** A task of a workflow. */
export interface ChildTask {
  readonly taskId: TaskId;
  readonly tags: Tags | undefined;
  readonly state: 'waiting' | 'running' | Outcome;
  readonly submittedAt: number;
  readonly attempts?: number | undefined;
  readonly startedAt?: number | undefined;
  readonly finishedAt?: number | undefined;
  /** The error message, if it failed. */
  readonly message?: string | undefined;
}
