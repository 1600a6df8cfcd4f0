import type { ChildAnswer, ChildRequest } from '@reeve/sdk/in-handler';
import type { TaskId, TaskSpec, Work } from '@reeve/tasks';
import type { AttemptResult } from './attempt-result.ts';
import type { OutputPiece, RunMessage, SaveAnswer } from './messages.ts';

/** An attempt that this worker has to run. */
export interface AttemptSpec {
  readonly taskId: TaskId;
  readonly workerId: string;
  readonly queue: string;
  readonly attempt: number;
  /** The czxid of its assignment. */
  readonly fence: number;
  /** The batch in which it was given, also when it has an assignment of its own by now. */
  readonly batch?: string | undefined;
  readonly timeoutMs: number;
  readonly work: Work;
  readonly repeat: TaskSpec['repeat'];
  /** `announced`: the primary is told before it starts. */
  readonly start?: 'announced' | undefined;
  readonly schedule?: TaskSpec['schedule'] | undefined;
  readonly trace?: TaskSpec['trace'] | undefined;
  /** How often its task was run again after it had finished. */
  readonly redriven: number;
  /** What was saved last for the next attempt: by an earlier one, or by this one. */
  readonly checkpoint?: { state: unknown };
  /** When it came to this worker, by `performance.now()`. */
  readonly queuedMs: number;
}

/** What a handler asks of its worker while it runs. */
export interface AttemptRequests {
  /** Writes a state for the next attempt; resolves when it is known what has become of that. */
  save(execution: AttemptSpec, state: unknown): Promise<SaveAnswer>;
  /** Submits a task for it, or does something with one that it has submitted. Never rejects. */
  child(execution: AttemptSpec, request: ChildRequest): Promise<ChildAnswer>;
  /** Something that it has written. */
  output(execution: AttemptSpec, pieces: readonly OutputPiece[]): void;
  progress(execution: AttemptSpec, progress: { readonly fraction: number; readonly note: string }): void;
}

/** Told of every execution that ended, once; not of those that were taken back. */
export type OnEnd = (execution: AttemptSpec, end: AttemptResult) => void;

/** The order to run an execution, as the `n`th that a runner gets. */
export function toRunMessage(execution: AttemptSpec, n: number): RunMessage {
  const { taskId, queue, attempt, workerId, fence, timeoutMs, work, schedule, trace, checkpoint } = execution;
  const asked = { taskId, queue, attempt, workerId, fence, timeoutMs, work, schedule, ...(trace && { trace }) };
  return { kind: 'run', n, ...asked, saved: checkpoint?.state };
}
