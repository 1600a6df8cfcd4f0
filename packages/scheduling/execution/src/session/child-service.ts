import type { ChildTasks, ChildTasksOptions } from '@reeve/sdk/child-tasks';
import type { ChildAnswer, ChildRequest } from '@reeve/sdk/in-handler';
import type { AttemptSpec } from '../attempt/attempt-spec.ts';

/** Does what handlers ask for about tasks that they submit, through the session of their worker. */
export class ChildService {
  readonly #parts: ChildTasksOptions;
  /** Ends what an attempt waits for. */
  readonly #waits = new Map<AttemptSpec, AbortController>();
  #tasks: Promise<ChildTasks> | undefined;

  constructor(parts: ChildTasksOptions) {
    this.#parts = parts;
  }

  /** Never rejects. */
  async answer(execution: AttemptSpec, request: ChildRequest): Promise<ChildAnswer> {
    const wait = this.#waits.get(execution) ?? new AbortController();
    this.#waits.set(execution, wait);
    return (await this.#open()).answer(execution, request, wait.signal);
  }

  /** An attempt has ended: nobody waits for its children here any more. */
  forget(execution: AttemptSpec): void {
    this.#waits.get(execution)?.abort();
    this.#waits.delete(execution);
  }

  /** The session is over. */
  async close(): Promise<void> {
    await (await this.#tasks)?.close();
  }

  /** Most handlers submit nothing, and workers should start fast. */
  #open(): Promise<ChildTasks> {
    this.#tasks ??= import('@reeve/sdk/child-tasks').then(({ ChildTasks }) => new ChildTasks(this.#parts));
    return this.#tasks;
  }
}
