import type { AttemptRequests, AttemptSpec, OnEnd } from '../attempt/attempt-spec.ts';
import type { AbortReason } from '../attempt/messages.ts';
import type { StartAnswer } from './start-gate.ts';

/** What a pool tells its worker. */
export interface PoolEvents {
  readonly onEnd: OnEnd;
  /** Told the names of the handlers when those have changed. */
  readonly onHandlers: (handlers: readonly string[]) => void;
  /** Called when attempts have begun to wait for other tasks, or go on: `extraSlots` has changed. */
  readonly onSlots: () => void;
  /** Tells the primary of a start that is to be announced. */
  readonly announceStart: (execution: AttemptSpec) => Promise<StartAnswer>;
  /** Serves what handlers ask for while they run. */
  readonly requests: AttemptRequests;
}

/** Where a worker runs its attempts, at most so many of them at a time; the others wait in their order. */
export interface WorkerPool {
  /** Makes it ready, and says the names of its handlers. */
  start(): Promise<readonly string[]>;
  /** How many executions were started, or sent to be, and have not ended. */
  readonly busy: number;
  /** How many attempts run. */
  readonly running: number;
  /** How many more attempts may run because others wait for them, or for their like. */
  readonly extraSlots: number;
  /** Whether attempts of handlers can start. */
  readonly isSound: boolean;
  /** How many executions wait. */
  readonly waiting: number;
  /** Runs so many attempts at the same time from now on. */
  resize(slots: number): void;
  /** Takes an execution; it starts as soon as there is room. */
  add(execution: AttemptSpec): void;
  /** Stops an execution: at once if it waits, and else when its handler does, or after the grace. */
  abort(execution: AttemptSpec, reason: AbortReason): void;
  /** Takes executions out that have been waiting since before `queuedMs`: they will not be started here. */
  takeWaiting(queuedMs: number): readonly AttemptSpec[];
  /** Takes out everything that has not started. */
  takeUnstarted(): readonly AttemptSpec[];
  /** Forgets what has not started, and stops what runs. Resolves when nothing runs any more. */
  abortAll(reason: AbortReason): Promise<void>;
  /** Resolves when nothing waits and nothing runs. */
  idle(): Promise<void>;
  /** Nothing may start, or go on, after `leaseMs` of the monotonic clock. */
  renewLease(leaseMs: number): void;
  /** Ends it, whatever runs. */
  stop(): Promise<void>;
}
