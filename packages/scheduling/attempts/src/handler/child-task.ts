import type { ValueCodec } from '@reeve/base/values';
import {
  CANCEL_OPTIONS,
  type CancelOptions,
  type ChildPlacement,
  type ChildRequest,
  decodeReport,
  decodeResult,
  RETRY_OPTIONS,
  type RetryOptions,
  requireText,
  type TaskHandle,
  type TaskReport,
  takeOptions,
  unwrapResult,
  waitForTask,
} from '@reeve/sdk-core/in-handler';
import type { TaskId, TaskStatus } from '@reeve/tasks';
import { type CallLimits, withCallLimits } from './call-limits.ts';

/** Sends requests about child tasks to the worker. */
export interface ChildCalls {
  /** Rejects with the SDK's errors. */
  call(request: ChildRequest, limits?: CallLimits): Promise<unknown>;
  /** Like `call`, but also rejects when the parent attempt is aborted. */
  callUntilAborted(request: ChildRequest): Promise<unknown>;
}

/** The handle of a task that a handler has submitted. */
export class ChildTask<Result> implements TaskHandle<Result> {
  readonly taskId: TaskId;
  readonly joined: boolean;
  readonly #worker: ChildCalls;
  readonly #codec: ValueCodec;
  /** Shared by all callers, so that repeated calls cause one request. */
  #finishing: Promise<unknown> | undefined;
  #followsSubmit: boolean;

  constructor({ taskId, how }: ChildPlacement, worker: ChildCalls, codec: ValueCodec) {
    this.#codec = codec;
    this.taskId = taskId;
    this.joined = how === 'joined';
    this.#worker = worker;
    this.#followsSubmit = how === 'submitted';
    process.nextTick(() => {
      this.#followsSubmit = false;
    });
  }

  async describe(options?: CallLimits): Promise<TaskReport> {
    return decodeReport(this.#codec, await this.readStoredReport(options));
  }

  protected async readStoredReport(options?: CallLimits): Promise<TaskReport> {
    return (await this.#worker.call(
      { do: 'describe', taskId: this.taskId },
      takeOptions(options, 'child.describe()'),
    )) as TaskReport;
  }

  finished(options?: CallLimits): Promise<TaskStatus> {
    return this.awaitStoredStatus(options).then((status) => decodeResult(this.#codec, status));
  }

  protected async awaitStoredStatus(options?: CallLimits): Promise<TaskStatus> {
    const endWait = waitForTask();
    try {
      return (await withCallLimits(
        () => this.#awaitFinish(),
        takeOptions(options, 'the wait for a child'),
      )) as TaskStatus;
    } finally {
      const resuming = endWait();
      if (resuming !== undefined) await resuming;
    }
  }

  result(options?: CallLimits): Promise<Result> {
    return this.awaitStoredStatus(options).then(
      (status) => unwrapResult(this.taskId, decodeResult(this.#codec, status)) as Result,
    );
  }

  async cancel(given?: CancelOptions): Promise<void> {
    const { by, reason, force, cascade, ...options } = takeOptions(given, 'child.cancel()', CANCEL_OPTIONS);
    requireText(by, 'by');
    requireText(reason, 'reason');
    const details = { ...(by !== undefined && { by }), ...(reason !== undefined && { reason }) };
    const flags = { ...(force !== undefined && { force }), ...(cascade !== undefined && { cascade }) };
    await this.#worker.call({ do: 'cancel', taskId: this.taskId, ...details, ...flags }, options);
  }

  async start(options?: CallLimits): Promise<void> {
    await this.#worker.call({ do: 'start', taskId: this.taskId }, takeOptions(options, 'child.start()'));
  }

  async retry(given?: RetryOptions): Promise<void> {
    // A child keeps its id, and the call has no result that a replay would have to repeat.
    const known = RETRY_OPTIONS.filter((option) => option !== 'newTaskId' && option !== 'dryRun');
    const { signal, timeoutMs, ...options } = takeOptions(given, 'child.retry()', known);
    requireText(options.by, 'by');
    await this.#worker.call({ do: 'retry', taskId: this.taskId, ...options }, { signal, timeoutMs });
  }

  #awaitFinish(): Promise<unknown> {
    if (this.#finishing !== undefined) return this.#finishing;
    const forget = () => {
      this.#finishing = undefined;
    };
    this.#finishing = this.#worker.callUntilAborted({
      do: 'finished',
      taskId: this.taskId,
      how: this.joined ? 'joined' : 'submitted',
      followsSubmit: this.#followsSubmit,
    });
    this.#finishing.then(forget, forget);
    return this.#finishing;
  }
}
