import type { TaskSpec, TaskStatus } from '@reeve/sdk';
import type { Commit, Payload } from '../history.ts';

/** A stored task. The codec omits fields that have their default value. */
export type StoredSpec = Partial<TaskSpec>;

/** The life of a task from its submission, or a `retry()`, to its final status. */
export interface Run {
  readonly start: Commit;
  end?: Commit;
  status?: TaskStatus;
  /** When the status was deleted, by a retry or with the task. */
  removed?: Commit;
  readonly isRetry: boolean;
  /** How many failed attempts were recorded. */
  failures: number;
}

/** A worker's claim on a task: an assignment, or a place in a batch. */
interface Claim {
  readonly workerId: string;
  /** The fences that its attempt may carry: an assignment that replaces a batch continues the batch's attempt. */
  readonly fences: readonly number[];
}

export interface Task {
  readonly id: string;
  spec: StoredSpec;
  readonly runs: Run[];
  isDeleted: boolean;
  /** By the path of the assignment or batch. */
  readonly claims: Map<string, Claim>;
}

export function readPayload({ spec: { work } }: Task): Payload {
  return (work?.kind === 'handler' ? (work.payload as Payload | null) : null) ?? {};
}

export function isUnfinished(task: Task): boolean {
  return !task.isDeleted && task.runs.at(-1)?.end === undefined;
}

/** Whether the task is the workflow of shards or of a broadcast. */
export function isFanOut({ spec: { work } }: Task): boolean {
  return work?.kind === 'handler' && /^workflow:(shards|hosts):/.test(work.handler);
}
