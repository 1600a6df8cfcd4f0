import type { AttemptResult } from '@reeve/attempts/attempt/attempt-result';
import type { AttemptRequests, AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import type { AbortReason } from '@reeve/attempts/attempt/messages';
import type { WaitState } from '@reeve/attempts/handler/running-attempt';
import type { RunOptionsByHandler } from '@reeve/durable/hosts/run-options';
import type { HandlerCatalog } from './handler-catalog.ts';

/**
 * Runs one kind of attempt. The `AttemptPool` decides when an attempt starts; its executor reports the result to the
 * `ExecutorHost`, exactly once, unless it returns the attempt instead.
 */
export interface Executor {
  /** Whether it runs this attempt. The first executor that accepts an attempt gets it. */
  accepts(spec: AttemptSpec): boolean;
  /** Starts the attempt, or returns false if there is no capacity. Call `wake()` when capacity appears. */
  tryStart(spec: AttemptSpec, freeSlots: number): boolean;
  /** Asks a started attempt to stop, and forces it after the grace period. */
  abort(spec: AttemptSpec, reason: AbortReason): void;
  /** Executors count their own slots, because an isolated process holds many short attempts in one. */
  readonly slotsUsed: number;
  /** The part of `slotsUsed` that code of finished attempts occupies, because it cannot be killed. */
  readonly slotsAbandoned?: number;
  /** Continues an attempt that has reported `resuming`. */
  resume?(spec: AttemptSpec): void;
  /** Its attempts only wait for other tasks, so they bypass the queue and use no slot. */
  readonly isSlotless?: boolean;
  /** Prepares for an announced start, and returns whether the attempt could start at once. True if omitted. */
  prepare?(spec: AttemptSpec): boolean;
  /** Gives up the attempts that can move to another worker without repeating work, and returns the unstarted ones. */
  reclaim?(): readonly AttemptSpec[];
  /** Asks its durable handlers to suspend before their next step, because the worker is draining. */
  handOver?(): void;
}

/** The pool as its executors see it. */
export interface ExecutorHost {
  readonly requests: AttemptRequests;
  readonly handlers: HandlerCatalog;
  readonly queueLength: number;
  readonly slotsMax: number;
  finished(spec: AttemptSpec, result: AttemptResult): void;
  /** Puts attempts back at the head of the queue. This does not count as a failure. */
  returned(specs: readonly AttemptSpec[]): void;
  /** An attempt started or stopped waiting for another task. While it waits, its slot is free. Then it waits for `resume`. */
  waitChanged(spec: AttemptSpec, state: WaitState): void;
  /** Call when `slotsAbandoned` has changed. */
  slotsChanged(): void;
  handlersLoaded(names: readonly string[], runOptions: RunOptionsByHandler): void;
  /** Schedules a dispatch. */
  wake(): void;
}

/** Manages the child processes behind a group of executors. */
export interface Supervisor {
  /** Resolves when the handlers are loaded. */
  start(): Promise<void>;
  /** False while processes fail to start. */
  readonly isHealthy: boolean;
  /** Whether a process is starting that may take queued attempts. */
  readonly isStarting: boolean;
  /** Called after each dispatch, so that its messages are written together. */
  flush(): void;
  renewLease(deadlineMs: number): void;
  /** Like `Executor.handOver`, for all processes. */
  handOver(): void;
  /** Resolves when all processes have exited. */
  stop(): Promise<void>;
}

export interface ExecutorGroup {
  readonly executors: readonly Executor[];
  readonly supervisor?: Supervisor;
}
