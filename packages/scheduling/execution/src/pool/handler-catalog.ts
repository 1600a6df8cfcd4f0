import { type AttemptOptions, isQueueName } from '@reeve/tasks';
import type { AttemptSpec } from '../attempt/attempt-spec.ts';
import type { HandlerRunOptions, RunOptionsByHandler } from '../handler/run-options.ts';

/** The loaded handlers, their run options, and the number of running attempts of each. */
export class HandlerCatalog {
  #options = new Map<string, HandlerRunOptions | undefined>();
  readonly #running = new Map<string, number>();

  get names(): readonly string[] {
    return [...this.#options.keys()];
  }

  /** The handlers' default queues. An invalid name is reported when a task is submitted. */
  get queues(): readonly string[] {
    return [...this.#options.values()].flatMap((options) => (isQueueName(options?.queue) ? [options.queue] : []));
  }

  replace(names: readonly string[], runOptions: RunOptionsByHandler): void {
    const given = new Map(Object.entries(runOptions));
    this.#options = new Map(names.map((name) => [name, given.get(name)]));
  }

  /** Whether the attempt calls a loaded handler. */
  has({ work }: AttemptSpec): boolean {
    return work.kind === 'handler' && this.#options.has(work.handler);
  }

  findDefaults(handler: string): AttemptOptions | undefined {
    return this.#options.get(handler)?.defaults;
  }

  isIsolated({ work }: AttemptSpec): boolean {
    return work.kind === 'handler' && this.#options.get(work.handler)?.isolate === true;
  }

  isDurable({ work }: AttemptSpec): boolean {
    return work.kind === 'handler' && this.#options.get(work.handler)?.durable === true;
  }

  /** Whether the attempt's handler has reached its concurrency limit. */
  isAtLimit({ work }: AttemptSpec): boolean {
    if (work.kind === 'command') return false;
    const limit = this.#options.get(work.handler)?.concurrency;
    return limit !== undefined && (this.#running.get(work.handler) ?? 0) >= limit;
  }

  count({ work }: AttemptSpec, change: 1 | -1): void {
    if (work.kind === 'command') return;
    const running = (this.#running.get(work.handler) ?? 0) + change;
    if (running === 0) this.#running.delete(work.handler);
    else this.#running.set(work.handler, running);
  }
}
