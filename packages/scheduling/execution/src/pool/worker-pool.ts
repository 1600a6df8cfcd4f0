import type { AttemptResult } from '@reeve/attempts/attempt/attempt-result';
import type { AttemptRequests, AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import type { AbortReason } from '@reeve/attempts/attempt/messages';
import type { HandlerCatalog } from './handler-catalog.ts';
import type { StartAnswer } from './start-gate.ts';

/** Callbacks from a pool to its worker. */
export interface PoolEvents {
  /** Called once for each finished attempt, and never for one that was taken out of the pool. */
  readonly onEnd: (spec: AttemptSpec, result: AttemptResult) => void;
  /** Called after the handlers were reloaded. */
  readonly onHandlers: (handlers: readonly string[]) => void;
  /** Called when `extraSlots` changes. */
  readonly onSlots: () => void;
  /** Records that an at-most-once attempt is about to start. */
  readonly announceStart: (spec: AttemptSpec) => Promise<StartAnswer>;
  readonly requests: AttemptRequests;
}

/** The pool as a worker session sees it. Implemented by `AttemptPool`, and by `RemotePool` for HTTP workers. */
export interface WorkerPool {
  /** Slots in addition to the configured ones, freed by attempts that wait for other tasks, less those of abandoned code. */
  readonly extraSlots: number;
  /** Whether one of those attempts holds resources. */
  readonly hasBlockedHolder?: boolean;
  /** The handlers whose queued attempts count as extra slots too, because they wait behind the handler's limit meanwhile. */
  readonly stalledHandlers?: readonly string[];
  /** The loaded handlers, or those that an HTTP worker has registered. */
  readonly handlers: HandlerCatalog;
  /** Changes the number of slots. Running attempts continue. */
  resize(slots: number): void;
  /** Queues an attempt. Attempts start in this order. */
  add(spec: AttemptSpec): void;
  /** Queues attempts for one call of a batch handler, in one slot. The call is aborted only once all of them are. */
  addBundle(specs: readonly AttemptSpec[]): void;
  /** Whether an HTTP worker may be running the attempt already. It must then be added at once. */
  wasDelivered?(spec: AttemptSpec): boolean;
  /** A queued attempt fails at once. A running one fails when its handler returns, or after the grace period. */
  abort(spec: AttemptSpec, reason: AbortReason): void;
  /** Removes and returns the attempts that were queued at or before `queuedMs`. */
  takeWaiting(queuedMs: number): readonly AttemptSpec[];
  /** Removes and returns all attempts that have not started. */
  takeUnstarted(): readonly AttemptSpec[];
  /** From now on, aborts each repeatable attempt as soon as it waits for another task, which may take days. */
  requeueWaiting?(): void;
  /** Drops the queue and aborts running attempts. Resolves when none is left. */
  abortAll(reason: AbortReason): Promise<void>;
  /** Resolves when no attempt is queued or running. */
  idle(): Promise<void>;
  /** No attempt may start or continue after `deadlineMs` on the monotonic clock. */
  renewLease(deadlineMs: number): void;
}
