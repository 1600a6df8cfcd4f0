import type { TaskSpec, TaskStatus } from '@reeve/sdk';
import type { Call, Commit, Payload } from '../history.ts';
import type { Job } from '../swarm/observations.ts';

/** A stored task. The codec omits fields that have their default value. */
export type StoredSpec = Partial<TaskSpec>;

/** The life of a task from its submission, or a `retry()`, to its final status. */
export interface Run {
  readonly start: Commit;
  end?: Commit;
  status?: TaskStatus;
  /** When the status was deleted, by a retry or with the task. */
  removed?: Commit;
  /** Whether a request of an operator has named it for deletion. Otherwise a primary deletes it only for retention. */
  isDeletionRequested?: boolean;
  readonly isRetry: boolean;
  /** How many failed attempts were recorded. */
  failures: number;
  /** Its spec at the start, and after each change. */
  readonly specs: { readonly commit: Commit; readonly spec: StoredSpec }[];
  readonly claims: Claim[];
  readonly retryWrites: RetryWrite[];
}

/** A retry record that has ended an attempt. */
export interface RetryWrite {
  readonly commit: Commit;
  readonly lastError?: TaskStatus['error'];
  readonly suspended?: object;
  readonly beginsRun?: true;
}

/** A worker's claim on a task: an assignment, or a place in a batch. */
export interface Claim {
  readonly workerId: string;
  /** The fences that its attempt may carry: an assignment that replaces a batch continues the batch's attempt. */
  readonly fences: readonly number[];
  readonly bundleId?: string | undefined;
  readonly from: Commit;
  to?: Commit;
}

export interface Task {
  readonly id: string;
  spec: StoredSpec;
  readonly runs: Run[];
  isDeleted: boolean;
  /** By the path of the assignment or batch. */
  readonly claims: Map<string, Claim>;
}

export function readHandler({ spec: { work } }: Task): string | undefined {
  return work?.kind === 'handler' ? work.handler : undefined;
}

export function readPayload({ spec: { work } }: Pick<Task, 'spec'>): Payload {
  return (work?.kind === 'handler' ? (work.payload as Payload | null) : null) ?? {};
}

/** The job of a generated task. A fan-out passes it on to its parts. */
export function readJob(task: Task): Job | undefined {
  const payload = readPayload(task) as Job | { readonly input?: Job };
  const job = isFanOut(task) && 'input' in payload ? payload.input : payload;
  return job !== undefined && 'program' in job ? job : undefined;
}

/** Starts the author of a retry that races with others, which may differ in `fresh`. */
export const RIVAL_PREFIX = 'rival ';

/** Whether a retry can be the one that began the run. */
export function isAuthorOf({ by }: Call, { specs: [first] }: Run): boolean {
  const author = (first?.spec as { readonly retried?: { readonly by?: string } } | undefined)?.retried?.by;
  return by === (author?.startsWith(RIVAL_PREFIX) ? author : undefined);
}

/** Whether an assignment at this moment continues an attempt, which has paid the rate limits of its keys already. */
export function isResumption({ runs }: Task, { atMs }: { readonly atMs: number }): boolean {
  const run = runs.findLast(({ start }) => start.atMs <= atMs);
  const last = run?.retryWrites.findLast(({ commit }) => commit.atMs <= atMs);
  return last?.suspended !== undefined && last.beginsRun !== true;
}

export function isUnfinished(task: Task): boolean {
  return !task.isDeleted && task.runs.at(-1)?.end === undefined;
}

/** Whether the task is the workflow of shards or of a broadcast. */
export function isFanOut({ spec: { work } }: Task): boolean {
  return work?.kind === 'handler' && /^workflow:(shards|hosts):/.test(work.handler);
}
