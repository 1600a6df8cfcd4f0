import { isDebounceLimitKey } from '../deduplication/debounce.ts';
import type { Assignment, RetryRecord, WakeConditions } from './task.ts';

/*
 * Masters and workers of every release exempt an attempt from the retry policy only if `workersLost` counts it, and from
 * the limit on lost workers only if `workersStopped` counts it too. So a deferral and a suspension are stored as a stopped
 * worker. This file alone translates between those counters and what happened.
 */

/** Why an attempt ended without finishing its task. */
export type AttemptEnd = 'failure' | 'deferral' | 'suspension' | 'worker_lost' | 'worker_stopped';

/** What has happened to an unfinished task in its current run. */
export interface TaskProgress {
  /** Undefined until an attempt has ended. */
  readonly lastEnd: AttemptEnd | undefined;
  /** Number of attempts that used up a retry. */
  readonly failures: number;
  readonly deferrals: number;
  /** Number of workers that were lost with it since its last suspension. */
  readonly crashes: number;
  /** What it waits for, if it is suspended. */
  readonly wake: WakeConditions | undefined;
  /** The concurrency keys that it holds while it waits. */
  readonly keptKeys: readonly string[];
  /** Whether it has received its cancellation, and waits as part of its clean-up. */
  readonly isCleaningUp: boolean;
}

type Counters = Pick<RetryRecord, 'attempts' | 'workersLost' | 'workersStopped'>;

/** The retry record of a task that is handed back from a batch before it has started. */
export const NOT_STARTED: RetryRecord = { attempts: 0, workersLost: 0, notBefore: 0 };

/** The assignment that stands in for one that cannot be read. Its task is treated as at-most-once. */
export const UNREADABLE_ASSIGNMENT: Assignment = { attempt: 1, workersLost: 0, repeat: 'once' };

const NO_KEYS: readonly string[] = [];

/** Decodes a retry record of any release. A task without one has made no progress. */
export function toTaskProgress(record: RetryRecord = NOT_STARTED): TaskProgress {
  const { attempts, workersLost, workersStopped = 0, deferrals = 0 } = record;
  return {
    lastEnd: decodeLastEnd(record),
    failures: Math.max(0, attempts - workersLost),
    deferrals,
    crashes: workersLost - workersStopped,
    wake: record.suspended,
    keptKeys: record.keeps ?? NO_KEYS,
    isCleaningUp: record.cleaningUp === true,
  };
}

function decodeLastEnd({ attempts, suspended, lastError }: RetryRecord): AttemptEnd | undefined {
  if (suspended !== undefined) return 'suspension';
  if (attempts === 0) return undefined;
  const code = lastError?.code;
  if (code === 'worker_lost' || code === 'worker_stopped') return code;
  return code === 'deferred' ? 'deferral' : 'failure';
}

/** Whether a debounced task has waited for a retry or a deferral without its debounce key, so that a newer task may have passed it. */
export function hasYielded({ failures, deferrals, keptKeys }: TaskProgress): boolean {
  return failures + deferrals > 0 && !keptKeys.some(isDebounceLimitKey);
}

/** The evidence that a task has begun. */
export interface Traces {
  /** Whether an attempt of its current run has ended. */
  readonly wasAttempted: boolean;
  /** A journal outlives a manual retry, which resets the attempts. */
  readonly hasJournal: boolean;
}

/** Whether a task may have had effects, which a durable handler or workflow has to clean up if it is cancelled. */
export function hasBegun({ wasAttempted, hasJournal }: Traces): boolean {
  return wasAttempted || hasJournal;
}

/** Whether no attempt of the task's current run precedes this assignment. */
export function isFirstAttempt({ attempt }: Assignment): boolean {
  return attempt === 1;
}

/** Whether the task has a retry record. A worker that hands a task back may write one without counting an attempt. */
export function hasRetryRecord(assignment: Assignment): boolean {
  return !isFirstAttempt(assignment) || assignment.left !== undefined;
}

/** Counts the earlier attempts that used up a retry. */
export function countFailures({ attempt, workersLost }: Assignment): number {
  return Math.max(0, attempt - workersLost - 1);
}

/** Counts the workers that were lost with the task since its last suspension. */
export function countCrashes({ workersLost, workersStopped = 0 }: Assignment): number {
  return workersLost - workersStopped;
}

/** Returns the counters of the retry record that ends an assignment. */
export function encodeEnd({ attempt, workersLost, workersStopped }: Assignment, end: AttemptEnd): Counters {
  const lost = end === 'failure' ? workersLost : workersLost + 1;
  // A suspension resets the crash count: a task that has reached a wait did not crash its earlier workers.
  if (end === 'suspension') return { attempts: attempt, workersLost: lost, workersStopped: lost };
  const stopped = (workersStopped ?? 0) + (end === 'deferral' || end === 'worker_stopped' ? 1 : 0);
  return { attempts: attempt, workersLost: lost, ...(stopped > 0 && { workersStopped: stopped }) };
}

/** Returns the assignment of the attempt that follows a retry record. */
export function toNextAssignment(
  { attempts, workersLost, workersStopped = 0 }: Counters,
  repeat: Assignment['repeat'],
): Assignment {
  return { attempt: attempts + 1, workersLost, ...(workersStopped > 0 && { workersStopped }), repeat };
}
