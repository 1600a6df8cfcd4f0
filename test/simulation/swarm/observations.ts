/* What the handlers and clients of generated tasks see. */
import type { TaskEvent } from '@reeve/sdk';
import type { Moment } from '../history.ts';
import type { Lineage, OptionArgs } from './options.ts';
import type { Instruction, Program } from './program.ts';

/** The payload of a generated task. */
export interface Job {
  /** The number of a root task in its plan, or the place of a child in its parent's program. */
  readonly name: string;
  readonly args: OptionArgs;
  readonly program: Program;
  readonly lineage: Lineage;
  /** Whether it must be cancelled with its parent. */
  readonly isAttached?: boolean;
  /** Whether its parent has submitted it with an `undo`. */
  readonly hasUndo?: boolean;
}

export interface Abort extends Moment {
  readonly isTimeout: boolean;
}

/** One run of user code: the function of a step, or work outside steps. */
export interface Execution {
  readonly name: string;
  readonly instruction: Instruction;
  /** Differs from the value of every other execution. It is the result, or the code of the error. */
  readonly value: number;
  readonly start: Moment;
  readonly step?: { readonly idempotencyKey: string; readonly attempt: number };
  /** Present in an undo, with the result and the key that it received. */
  readonly undoes?: { readonly step: string; readonly value: unknown; readonly stepKey: string } | undefined;
  abort?: Abort;
  end?: Moment;
  outcome?: 'succeeded' | 'failed' | 'deferred' | 'aborted';
}

/** One call of the context, or one decision of the program such as the winner of a race. */
export interface ContextCall {
  readonly kind: 'step' | 'sleep' | 'signal' | 'result' | 'decision';
  readonly name: string;
  readonly instruction: Instruction;
  readonly start: Moment;
  /** Whether the handler had seen its cancellation, and has protected the call from it. */
  readonly isCleanUp: boolean;
  /** Marks a step after the cancellation that has no such protection. */
  readonly isDoomed?: boolean;
  /** The error that its `catch` or `finally` block is handling. */
  readonly handles?: SeenError | undefined;
  /** Whether no code awaits the call. */
  readonly isForked: boolean;
  /** The races that await the call. If one of them ends first, the call has lost. */
  readonly races?: readonly { readonly end?: Moment }[] | undefined;
  /** The race of which it is a direct member. Only that one closes a signal wait. */
  readonly closedBy?: { readonly end?: Moment } | undefined;
  /** The tasks that it waits for. */
  readonly taskIds?: readonly string[];
  end?: Moment;
  value?: unknown;
  error?: SeenError;
}

export interface SeenError {
  readonly code: string;
  /** The code of its cause, or the child that did not succeed. */
  readonly cause?: unknown;
}

/** One call of a handler, from the top. */
export interface Pass {
  readonly taskId: string;
  readonly process: string;
  readonly fence: number;
  readonly attempt: number;
  readonly deferrals: number;
  readonly shard: number | undefined;
  readonly shardCount: number | undefined;
  readonly gpus: readonly string[];
  /** The fence of the attempt whose checkpoint it received. */
  readonly restoredFence: unknown;
  /** Whether the task was undoing its steps, so that the pass only collects and runs undos. */
  readonly isUndoing: boolean;
  readonly start: Moment;
  readonly calls: ContextCall[];
  readonly executions: Execution[];
  saved?: Moment;
  abort?: Abort;
  end?: Moment;
  /** The handler threw this, if it has ended. */
  error?: SeenError;
}

export interface Submission {
  readonly job: Job;
  /** The pass that submits a child. */
  readonly pass?: Pass;
  readonly start: Moment;
  end?: Moment;
  /** The new task, or the holder of the deduplication key. */
  taskId?: string;
  how?: 'created' | 'joined' | 'refused';
  /** When it threw, for any reason. */
  rejected?: Moment;
}

export interface SentSignal {
  readonly taskId: string;
  readonly name: string;
  readonly payload: number;
  readonly start: Moment;
  /** When the first of its two copies was accepted. */
  accepted?: Moment;
}

/** A signal that was sent to one wait. */
export interface SentAnswer {
  readonly taskId: string;
  readonly wait: string;
  /** Set if the sender has passed an item of `waits` instead of the name. */
  readonly startedAt?: number | undefined;
  readonly payload: number;
  readonly start: Moment;
  end?: Moment;
  /** Absent if the call has not ended, or the task was deleted. */
  outcome?: 'accepted' | 'closed';
}

/** Whether the SDK has listed a wait as open. */
export interface WaitListing extends Pick<SentAnswer, 'taskId' | 'wait' | 'start'> {
  readonly end: Moment;
  readonly isListed: boolean;
  /** For `events()`, the latest `waits` event at `end`. */
  readonly source: 'describe()' | 'events()';
}

/** A change of a concurrency limit. A pause is the limit 0, and no limit is infinity. */
export interface LimitChange {
  /** Such as `queue tuned`, `pause default`, `pause free-plain` or `key tuned`. */
  readonly subject: string;
  readonly limit: number;
  readonly start: Moment;
  end?: Moment;
}

export interface Chunk {
  readonly execution: number;
  readonly index: number;
  readonly padding: string;
}

/** The events that one reader of a task got, over all its connections. */
export interface Reading {
  readonly taskId: string;
  readonly start: Moment;
  readonly events: TaskEvent[];
  end?: Moment;
}

export interface Observations {
  readonly readings: Reading[];
  readonly passes: Pass[];
  readonly submissions: Submission[];
  readonly signals: SentSignal[];
  readonly answers: SentAnswer[];
  readonly listings: WaitListing[];
  readonly limitChanges: LimitChange[];
  readonly holdReleases: Pick<LimitChange, 'start' | 'end'>[];
}
