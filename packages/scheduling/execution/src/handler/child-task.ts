import {
  type CancelOptions,
  type ChildPlacement,
  type ChildRequest,
  type RetryOptions,
  requireText,
  type TaskHandle,
  type TaskReport,
  unwrapResult,
  waitForTask,
} from '@reeve/sdk/in-handler';
import type { TaskId, TaskStatus } from '@reeve/tasks';
import type { CallLimits } from './call-limits.ts';

/** Has the worker do something about a child. */
export interface ChildCalls {
  /** Waits for as long as the caller does. */
  call(request: ChildRequest, limits?: CallLimits): Promise<unknown>;
  /** The same for what has no use once the attempt is to stop. */
  whileWorking<T>(start: () => Promise<T>, limits?: CallLimits): Promise<T>;
  /** Rejects as the SDK does. */
  ask(request: ChildRequest): Promise<unknown>;
}

/** A task that a handler has submitted, followed by its worker. */
export class ChildTask<Result> implements TaskHandle<Result> {
  readonly taskId: TaskId;
  readonly joined: boolean;
  readonly #worker: ChildCalls;
  /** One wait for all callers, however often they ask again. */
  #ending: Promise<unknown> | undefined;

  constructor({ taskId, how }: ChildPlacement, worker: ChildCalls) {
    this.taskId = taskId;
    this.joined = how === 'joined';
    this.#worker = worker;
  }

  async describe(options?: CallLimits): Promise<TaskReport> {
    return (await this.#worker.call({ do: 'describe', taskId: this.taskId }, options)) as TaskReport;
  }

  async finished(options?: CallLimits): Promise<TaskStatus> {
    const goOn = waitForTask();
    try {
      return (await this.#worker.whileWorking(() => this.#end(), options)) as TaskStatus;
    } finally {
      goOn();
    }
  }

  async result(options?: CallLimits): Promise<Result> {
    return unwrapResult(this.taskId, await this.finished(options)) as Result;
  }

  async cancel({ by, reason, ...options }: CancelOptions = {}): Promise<void> {
    requireText(by, 'by');
    requireText(reason, 'reason');
    const wish = { ...(by !== undefined && { by }), ...(reason !== undefined && { reason }) };
    await this.#worker.call({ do: 'cancel', taskId: this.taskId, ...wish }, options);
  }

  async start(options?: CallLimits): Promise<void> {
    await this.#worker.call({ do: 'start', taskId: this.taskId }, options);
  }

  async retry({ by, ...options }: RetryOptions = {}): Promise<void> {
    requireText(by, 'by');
    await this.#worker.call({ do: 'retry', taskId: this.taskId, ...(by !== undefined && { by }) }, options);
  }

  #end(): Promise<unknown> {
    const { taskId, joined } = this;
    const how = joined ? 'joined' : 'submitted';
    this.#ending ??= this.#worker.ask({ do: 'finished', taskId, how }).finally(() => {
      this.#ending = undefined;
    });
    return this.#ending;
  }
}
