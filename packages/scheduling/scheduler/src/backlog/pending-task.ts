import type { Assignment, RetryRecord, TaskId, TaskRequirements, TaskSpec } from '@reeve/tasks';
import { taskIdTime } from '@reeve/tasks';
import type { WorkerLoad } from '../placement/worker-load.ts';

/** How far a task that waits has come on its way to a worker. */
export type Stage =
  /** Its specification or retry record is still to be read. */
  | 'unread'
  | 'reading'
  /** It may not start yet. */
  | 'delayed'
  | 'ready'
  /** One of its keys is full. */
  | 'parked'
  /** Another write of the primary about the task is in flight. */
  | 'locked'
  /** Planned; the write is under way. */
  | 'reserved'
  /** It does not wait: assigned, finished, unwanted or unreadable. */
  | 'away';

const NO_KEYS: readonly string[] = [];

/** A task's place in commit order. */
interface Submission {
  readonly zxid: number;
  readonly position: number;
}

const UNORDERED: Submission = { zxid: 0, position: 0 };

/** What is known of the earlier attempts of a task. */
interface Earlier {
  readonly attempts: number;
  readonly workersLost: number;
  readonly workersStopped: number;
  /** How often its retry record was seen written; and how often it had been when the newest reading of it began. */
  readonly writes: number;
  readonly readAt: number;
  readonly readingAt: number;
}

/** One for all that have not been tried, which are nearly all: a million of them may wait. */
const UNTRIED: Earlier = { attempts: 0, workersLost: 0, workersStopped: 0, writes: 0, readAt: 0, readingAt: 0 };

export interface StoredSpec {
  readonly value: TaskSpec;
  readonly czxid: number;
}

/** What the primary has read of a task that is not finished: no more than placement needs. */
export class PendingTask {
  readonly taskId: TaskId;
  /** When it was submitted, by its id: age decides among equal priorities. */
  readonly time: number;
  stage: Stage = 'away';
  /** What it needs of a worker; the same object for all tasks of a ready queue. Undefined until its specification is read. */
  requirements: TaskRequirements | undefined = undefined;
  /** What limits it beside its queue. */
  keys: readonly string[] = NO_KEYS;
  /** The hash of its unique key, as long as no worker was given the task: that is marked there. */
  unstarted: string | undefined = undefined;
  /** The key that it waits for while it is parked. */
  parkedUnder: string | undefined = undefined;
  /** Whether it came while this primary led, and was not counted yet. */
  arrival: 'earlier' | 'to_count' = 'earlier';
  /** `outdated`: it was written anew since it was read. */
  spec: 'current' | 'outdated' = 'current';
  /** Counts the tasks that were submitted in this term; 0 for an inherited task. */
  arrivedAs = 0;
  /** Kept only for tasks with keys. */
  submission = UNORDERED;
  priority = 0;
  notBefore = 0;
  /** Who it is reserved for, while the write is under way. */
  reservedFor: WorkerLoad | undefined = undefined;
  #earlier = UNTRIED;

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

  /** The worker is not to be given it any more, or has it. */
  unreserve(): void {
    if (this.reservedFor === undefined) return;
    this.reservedFor.reserved -= 1;
    this.reservedFor = undefined;
  }

  get attempts(): number {
    return this.#earlier.attempts;
  }

  get workersLost(): number {
    return this.#earlier.workersLost;
  }

  /** Whether its retry record is newer than what was read of it. */
  get retryUnread(): boolean {
    return this.#earlier.writes !== this.#earlier.readAt;
  }

  /** Whether it was never given to anybody, as far as records tell: only such tasks go into batches. */
  get isUntried(): boolean {
    return this.#earlier.writes === 0;
  }

  retryWritten(): void {
    this.#earlier = { ...this.#earlier, writes: this.#earlier.writes + 1 };
  }

  /** What is to be read of it is asked for from now on. */
  beginReading(): void {
    this.stage = 'reading';
    const { writes, readingAt } = this.#earlier;
    if (readingAt !== writes) this.#earlier = { ...this.#earlier, readingAt: writes };
  }

  /** The retry record was read as of `beginReading`; undefined when there is none any more. */
  learnRetry(record: RetryRecord | undefined): void {
    const { readingAt: readAt } = this.#earlier;
    if (this.#earlier.readAt !== readAt) this.#earlier = { ...this.#earlier, readAt };
    if (record === undefined) return;
    const { attempts, workersLost, workersStopped = 0 } = record;
    this.#earlier = { ...this.#earlier, attempts, workersLost, workersStopped };
    this.unstarted = undefined;
    this.notBefore = Math.max(this.notBefore, record.notBefore);
  }

  /** The record of the attempt that comes next. */
  get assignment(): Assignment {
    const repeat = this.requirements?.repeat ?? 'repeatable';
    const { attempts, workersLost, workersStopped } = this.#earlier;
    return { attempt: attempts + 1, workersLost, ...(workersStopped > 0 && { workersStopped }), repeat };
  }
}

/**
 * Whether `a` goes before `b`: the higher priority, then the older. Within a millisecond the one that has been tried
 * goes, so that what was taken from a lost worker never waits behind the rest of its batch; then the first to arrive.
 */
export function goesFirst(a: PendingTask, b: PendingTask): boolean {
  if (a.priority !== b.priority) return a.priority > b.priority;
  return a.time === b.time ? a.attempts > b.attempts : a.time < b.time;
}

/** Whether `a` was submitted before `b`. */
export function isOlder(a: PendingTask, b: PendingTask): boolean {
  return a.time < b.time;
}
