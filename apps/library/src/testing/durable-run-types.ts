import type { Duration, JournalEntry, WakeConditions } from '@reeve/sdk';
import type { HandlerRun, RunHandlerOptions } from './run-handler-types.ts';

/** A signal that a test sends to the task. */
export interface ScriptedSignal {
  readonly name: string;
  readonly payload?: unknown;
  /** The one wait that the signal answers, as in `sendSignal`. */
  readonly wait?: string | undefined;
  /** Identifies a message or event, as in `sendSignal`. Without it and `wait`, a repeated or late signal is rejected. */
  readonly id?: string | undefined;
  /** The virtual time since the start of the run. Default: before the handler starts or, with `wait`, when that wait opens. */
  readonly after?: Duration | undefined;
}

/** A scripted signal that `sendSignal` would have rejected with `wait_closed`. */
export interface RejectedSignal {
  readonly name: string;
  readonly wait?: string;
}

/** What one try of a step with `keys` would have taken from their limits. */
export interface StepCharge {
  readonly step: string;
  readonly keys: readonly string[];
  /** The cost for each key. */
  readonly cost: Readonly<Record<string, number>>;
}

/** Callbacks around each run of a crash test. */
export interface CrashTestOptions<Result = unknown> {
  /** Resets the fakes that the steps use. */
  readonly setup?: (() => unknown) | undefined;
  /** Asserts on the run and on the fakes, for example that a card was charged once. */
  readonly verify?: ((run: DurableRun<Result>) => unknown) | undefined;
}

/** Options of `runHandler()` for a durable handler. */
export interface RunDurableOptions<Result = unknown> extends Omit<RunHandlerOptions, 'saved'> {
  /** The signals that the task receives. */
  readonly signals?: readonly ScriptedSignal[] | undefined;
  /** Cancels the task after this much virtual time. */
  readonly cancelAfter?: Duration | undefined;
  /** Ends the run with the outcome `suspended` if the task still waits after this much virtual time. */
  readonly stopAfter?: Duration | undefined;
  /** The `steps` of an earlier run. Continues that task, for example with a new version of the handler. */
  readonly steps?: readonly JournalEntry[] | undefined;
  /**
   * Also reruns the handler with a crash before and after each step is recorded. Rejects with `crash_test_failed` if the
   * result differs or the sequence of steps is not stable.
   */
  readonly crashTest?: boolean | CrashTestOptions<Result> | undefined;
}

/** The result of `runHandler()` for a durable handler. */
export interface DurableRun<Result = unknown> extends Omit<HandlerRun<Result>, 'outcome' | 'saved'> {
  /** `suspended`: the task waits for a signal that the test never sends, or `stopAfter` has passed. */
  readonly outcome: HandlerRun['outcome'] | 'suspended';
  /** The recorded steps, sleeps and signal waits, in order. */
  readonly steps: readonly JournalEntry[];
  /** The payload of each `context.restart()`. `steps` are those after the last. Absent if there is none. */
  readonly restarts?: readonly unknown[];
  /** The tries of the steps with `keys`, which never wait in a test. Absent if there is none. */
  readonly charges?: readonly StepCharge[];
  /** The virtual time that the run took. */
  readonly elapsedMs: number;
  /** The conditions that a suspended task waits for. */
  readonly waitingFor?: WakeConditions;
  /** The signals that were rejected, and those with `wait` that were not delivered. Absent if there is none. */
  readonly rejectedSignals?: readonly RejectedSignal[];
  /** The number of crashes that `crashTest` tried. */
  readonly crashes?: number;
}
