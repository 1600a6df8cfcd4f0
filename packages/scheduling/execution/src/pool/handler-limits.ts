import type { AttemptSpec } from '../attempt/attempt-spec.ts';
import type { HandlerRunOptions, RunOptionsByHandler } from '../handler/run-options.ts';

/** How handlers want to be run, and how many attempts of each run. */
export class HandlerLimits {
  #manners: RunOptionsByHandler = {};
  readonly #running = new Map<string, number>();
  readonly #waits = new Set<AttemptSpec>();

  /** How many attempts wait for other tasks: their slots are free. */
  get waiting(): number {
    return this.#waits.size;
  }

  wait(execution: AttemptSpec, state: 'waits' | 'goes_on'): void {
    if (state === 'waits') this.#waits.add(execution);
    else this.#waits.delete(execution);
  }

  learn(manners: RunOptionsByHandler): void {
    this.#manners = manners;
  }

  /** Whether each attempt is to have a process of its own. */
  isIsolated({ work }: AttemptSpec): boolean {
    return work.kind === 'command' || this.#mannerOf(work.handler)?.isolate === true;
  }

  /** Whether as many attempts of its handler run as may. */
  isFull({ work }: AttemptSpec): boolean {
    if (work.kind === 'command') return false;
    const { concurrency } = this.#mannerOf(work.handler) ?? {};
    return concurrency !== undefined && (this.#running.get(work.handler) ?? 0) >= concurrency;
  }

  /** One more runs, or one less. */
  count(execution: AttemptSpec, change: 1 | -1): void {
    const { work } = execution;
    if (change === -1) this.#waits.delete(execution);
    if (work.kind === 'handler') this.#running.set(work.handler, (this.#running.get(work.handler) ?? 0) + change);
  }

  #mannerOf(handler: string): HandlerRunOptions | undefined {
    return Object.hasOwn(this.#manners, handler) ? this.#manners[handler] : undefined;
  }
}
