import {
  type Assignment,
  type RetryRecord,
  type TaskId,
  type TaskRequirements,
  type TaskSpec,
  taskIdTime,
} from '@reeve/tasks';
import type { WorkerLoad } from '../placement/worker-load.ts';

/** A waiting task's stage on its way to a worker. */
export type Stage =
  /** Its spec or retry record has not been read yet. */
  | 'unread'
  | 'reading'
  /** It is not due yet. */
  | 'delayed'
  | 'ready'
  /** One of its concurrency keys is at its limit. */
  | 'parked'
  /** Another write of the primary about the task is in flight. */
  | 'locked'
  /** Planned, with the assignment write in flight. */
  | 'reserved'
  /** Not waiting: assigned, finished, cancelled or unreadable. */
  | 'away';

const NO_KEYS: readonly string[] = [];

/** A task's position in commit order. */
interface Submission {
  readonly zxid: number;
  readonly position: number;
}

const UNORDERED: Submission = { zxid: 0, position: 0 };

/** A task's earlier attempts. */
interface AttemptHistory {
  readonly attempts: number;
  readonly workersLost: number;
  readonly workersStopped: number;
  /** Retry record writes seen so far, and that count at the start of the last finished read and of the current one. */
  readonly writes: number;
  readonly readAt: number;
  readonly readingAt: number;
}

/** Shared by all tasks without attempts, which can be a million. */
const UNTRIED: AttemptHistory = { attempts: 0, workersLost: 0, workersStopped: 0, writes: 0, readAt: 0, readingAt: 0 };

export interface StoredSpec {
  readonly value: TaskSpec;
  readonly czxid: number;
}

/** The primary's copy of an unfinished task: only the fields that placement needs. */
export class PendingTask {
  readonly taskId: TaskId;
  /** The submission time from its id. Breaks ties between equal priorities. */
  readonly time: number;
  stage: Stage = 'away';
  /** Its worker requirements, shared by all tasks of a ready queue. Undefined until its spec is read. */
  requirements: TaskRequirements | undefined = undefined;
  /** Its concurrency keys. */
  keys: readonly string[] = NO_KEYS;
  /** The hash of its deduplication key, while that key still marks the task as never assigned. */
  unstarted: string | undefined = undefined;
  /** The key that blocks it while it is parked. */
  parkedUnder: string | undefined = undefined;
  /** `to_count` if it was submitted in this term and is not counted yet. */
  arrival: 'earlier' | 'to_count' = 'earlier';
  /** `outdated` if the spec was rewritten after it was read. */
  spec: 'current' | 'outdated' = 'current';
  /** Its sequence number among the tasks submitted in this term; 0 for an inherited task. */
  arrivedAs = 0;
  /** Kept only for tasks with keys. */
  submission = UNORDERED;
  priority = 0;
  notBefore = 0;
  /** The reserved worker, while the assignment write is in flight. */
  reservedFor: WorkerLoad | undefined = undefined;
  #history = UNTRIED;

  constructor(taskId: TaskId) {
    this.taskId = taskId;
    this.time = taskIdTime(taskId);
  }

  learnSpec({ value: spec, czxid }: StoredSpec, requirements: TaskRequirements): void {
    if (spec.keys !== undefined) this.submission = { zxid: czxid, position: spec.position ?? 0 };
    this.requirements = requirements;
    this.keys = spec.keys ?? NO_KEYS;
    this.unstarted = spec.unique?.hash;
    this.priority = spec.priority;
    this.notBefore = Math.max(this.notBefore, spec.notBefore);
  }

  /** Releases the worker reservation, after the assignment was written or abandoned. */
  unreserve(): void {
    if (this.reservedFor === undefined) return;
    this.reservedFor.reserved -= 1;
    this.reservedFor = undefined;
  }

  get attempts(): number {
    return this.#history.attempts;
  }

  get workersLost(): number {
    return this.#history.workersLost;
  }

  /** Whether its retry record changed after it was last read. */
  get retryUnread(): boolean {
    return this.#history.writes !== this.#history.readAt;
  }

  /** Whether it has no retry record. Only such tasks go into batches. */
  get isUntried(): boolean {
    return this.#history.writes === 0;
  }

  retryWritten(): void {
    this.#history = { ...this.#history, writes: this.#history.writes + 1 };
  }

  /** Marks the start of a read of its records. */
  beginReading(): void {
    this.stage = 'reading';
    const { writes, readingAt } = this.#history;
    if (readingAt !== writes) this.#history = { ...this.#history, readingAt: writes };
  }

  /** Applies the retry record as of `beginReading`; undefined if it no longer exists. */
  learnRetry(record: RetryRecord | undefined): void {
    const { readingAt: readAt } = this.#history;
    if (this.#history.readAt !== readAt) this.#history = { ...this.#history, readAt };
    if (record === undefined) return;
    const { attempts, workersLost, workersStopped = 0 } = record;
    this.#history = { ...this.#history, attempts, workersLost, workersStopped };
    this.unstarted = undefined;
    this.notBefore = Math.max(this.notBefore, record.notBefore);
  }

  /** The assignment for its next attempt. */
  get assignment(): Assignment {
    const repeat = this.requirements?.repeat ?? 'repeatable';
    const { attempts, workersLost, workersStopped } = this.#history;
    return { attempt: attempts + 1, workersLost, ...(workersStopped > 0 && { workersStopped }), repeat };
  }
}

/**
 * The start order: higher priority first, then older. Within a millisecond, a task with more attempts goes first, so
 * that one reclaimed from a lost worker never waits behind the rest of its batch. Remaining ties are in arrival order.
 */
export function goesFirst(a: PendingTask, b: PendingTask): boolean {
  if (a.priority !== b.priority) return a.priority > b.priority;
  return a.time === b.time ? a.attempts > b.attempts : a.time < b.time;
}

/** Whether `a` was submitted before `b`. */
export function isOlder(a: PendingTask, b: PendingTask): boolean {
  return a.time < b.time;
}
