import { describeThrown } from '@reeve/attempts/attempt/task-error';
import { CodedError, type Logger } from '@reeve/base';
import { TIMED_OUT, withTimeout } from '@reeve/base/async';
import type { FailedAttempt, Handler, WorkerDefinition } from '@reeve/sdk-core/handlers';
import type { HostedHandler } from './run-handler.ts';

/** Shorter than the time that a worker allows for a runner process to start, so that the error names the hook. */
const START_MS_MAX = 50_000;
/** Beyond this many unfinished `onError` calls, `stop` does not wait for further ones. */
const PENDING_MAX = 10_000;

/** An `onStop` or `onError` hook threw or timed out. */
export interface HookFailure {
  readonly hook: 'onStop' | 'onError';
  readonly reason: string;
}

/** An `onStart` hook threw or timed out. */
class StartHookError extends CodedError<{ readonly code: 'start_hook_failed' }> {}

/** Calls the hooks of the worker definitions in one process. */
export class WorkerHooks {
  readonly #onFailure: (failure: HookFailure) => void;
  readonly #started: WorkerDefinition[] = [];
  readonly #pending = new Set<Promise<void>>();
  #stopped: Promise<void> | undefined;

  constructor(onFailure: (failure: HookFailure) => void) {
    this.#onFailure = onFailure;
  }

  /** The handlers of a definition by name, with its middleware and `onError` attached. */
  attach(definition: WorkerDefinition): ReadonlyMap<string, HostedHandler> {
    const { middleware, onError } = definition;
    const onFailure = (error: unknown, attempt: FailedAttempt) => this.#track(() => onError?.(error, attempt));
    const host = (handler: Handler): HostedHandler => ({ ...handler, middleware, onFailure: onError && onFailure });
    return new Map(Object.entries(definition.handlers).map(([name, handler]) => [name, host(handler)]));
  }

  /** Runs `onStart`. Only a definition that has started is stopped later. @throws StartHookError */
  async start(definition: WorkerDefinition): Promise<void> {
    const facts = { code: 'start_hook_failed' } as const;
    const starting = (async () => definition.onStart?.())().catch((cause: unknown) => {
      throw new StartHookError(facts, `onStart failed: ${describeThrown(cause).slice(0, 500)}`, { cause });
    });
    if ((await withTimeout(starting, START_MS_MAX)) === TIMED_OUT) {
      throw new StartHookError(facts, `onStart did not finish within ${START_MS_MAX / 1000} s`);
    }
    this.#started.push(definition);
  }

  /** Whether `stop` has anything to wait for. */
  get needsStop(): boolean {
    return this.#pending.size > 0 || this.#started.some(({ onStop }) => onStop !== undefined);
  }

  /** Resolves when the `onError` calls made so far have finished. */
  async settled(): Promise<void> {
    await Promise.all(this.#pending);
  }

  /** Waits for `onError` calls, then runs each `onStop` in reverse order of starting. Idempotent; never rejects. */
  stop(graceMs: number): Promise<void> {
    this.#stopped ??= withTimeout(this.#stopAll(graceMs), graceMs).then((outcome) => {
      if (outcome !== TIMED_OUT) return;
      this.#onFailure({ hook: 'onStop', reason: 'it did not finish within the grace period' });
    });
    return this.#stopped;
  }

  async #stopAll(graceMs: number): Promise<void> {
    // A hanging `onError` leaves half of the grace period to `onStop`.
    await withTimeout(this.settled(), graceMs / 2);
    for (const { onStop } of [...this.#started].reverse()) await this.#call('onStop', () => onStop?.());
  }

  #track(onError: () => unknown): void {
    const call = this.#call('onError', onError);
    if (this.#pending.size >= PENDING_MAX) return;
    this.#pending.add(call);
    void call.then(() => this.#pending.delete(call));
  }

  async #call(hook: HookFailure['hook'], run: () => unknown): Promise<void> {
    try {
      await run();
    } catch (error) {
      this.#onFailure({ hook, reason: describeThrown(error).slice(0, 500) });
    }
  }
}

export function logHookFailure(logger: Logger, { hook, reason }: HookFailure): void {
  logger.error({ event: 'worker_hook_failed', hook, reason }, 'a hook of the worker definition failed');
}
