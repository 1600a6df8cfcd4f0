import { AsyncLocalStorage } from 'node:async_hooks';
import { toAbortReason } from '@reeve/attempts/attempt/attempt-result';
import { LazyAbort } from '@reeve/attempts/attempt/lazy-abort';
import { OutputTail } from '@reeve/attempts/attempt/output-tail';
import { deferred } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import type { TaskError } from '@reeve/tasks';
import { TRY_LOG_BYTES_MAX } from './step-logs.ts';

/** How the function of a step ended. */
export type StepEnd =
  | { readonly kind: 'returned'; readonly value: unknown }
  | { readonly kind: 'threw'; readonly error: unknown }
  | { readonly kind: 'abandoned' };

export interface StepExecutionOptions {
  /** The pass that runs the step, and for an undo also the pass whose context the function has. */
  readonly owners: readonly (object | undefined)[];
  readonly name: string;
  /** Whether a cancellation interrupts it. */
  readonly isCancellable: boolean;
  /** 0 means no timeout. */
  readonly timeoutMs: number;
  readonly graceMs: number;
}

export interface StepTimeout {
  readonly timeoutMs: number;
  readonly expire: () => void;
}

const current = new AsyncLocalStorage<StepExecution>();

/** One call of a step's function. */
export class StepExecution {
  readonly name: string;
  readonly isCancellable: boolean;
  /** When it times out, by `performance.now()`. */
  readonly dueMs: number;
  hasEnded = false;
  /** The call of the context to which its function has last subscribed. */
  awaitedCall: { readonly isOpen: boolean } | undefined;
  /** Resolves when its function has returned or thrown, even if it was abandoned. */
  settled: Promise<void> = Promise.resolve();
  /** Undefined until its function writes something. */
  output: OutputTail | undefined;
  readonly #options: StepExecutionOptions;
  readonly #end = deferred<StepEnd>();
  readonly #abort = new LazyAbort();
  #stopError: TaskError | undefined;
  #timer: NodeJS.Timeout | undefined;
  #graceTimer: NodeJS.Timeout | undefined;
  #abandonAtMs = Number.POSITIVE_INFINITY;
  #longGraceMs = 0;

  /** The step of this pass whose function is calling. */
  static findCaller(owner: object): StepExecution | undefined {
    const execution = current.getStore();
    if (execution === undefined) return undefined;
    return execution.#options.owners.includes(owner) ? execution : undefined;
  }

  constructor(options: StepExecutionOptions) {
    this.#options = options;
    this.name = options.name;
    this.isCancellable = options.isCancellable;
    this.dueMs = options.timeoutMs > 0 ? performance.now() + options.timeoutMs : Number.POSITIVE_INFINITY;
  }

  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  /** Resolves when its function has ended or is abandoned. */
  get ended(): Promise<StepEnd> {
    return this.#end.promise;
  }

  /** Why it was first asked to stop, if that was before it ended. */
  get stopError(): TaskError | undefined {
    return this.#stopError;
  }

  async run(run: () => unknown): Promise<StepEnd> {
    const { timeoutMs } = this.#options;
    if (timeoutMs > 0) this.#timer = setTimeout(() => this.#timeOut(), timeoutMs);
    // Some query builders start only when they are awaited, which has to happen inside the step.
    this.settled = current
      .run(this, async () => run())
      .then(
        (value) => this.#finish({ kind: 'returned', value }),
        (error: unknown) => this.fail(error),
      );
    const end = await this.#end.promise;
    clearTimeout(this.#timer);
    clearTimeout(this.#graceTimer);
    return end;
  }

  /** Stops the timer, for a function that runs elsewhere. Returns undefined if the step has no timeout. */
  takeOverTimeout(): StepTimeout | undefined {
    const { timeoutMs } = this.#options;
    clearTimeout(this.#timer);
    return timeoutMs === 0 ? undefined : { timeoutMs, expire: () => this.#timeOut() };
  }

  /** Lengthens the grace period, for a function that cannot be stopped. The end of the attempt still cuts it short. */
  extendGrace(ms: number): void {
    this.#longGraceMs = ms;
  }

  /** Aborts the step's signal, and abandons its function if that is still running after `givenMs`. */
  stop(error: TaskError, givenMs: number): void {
    if (this.hasEnded) return;
    const graceMs = givenMs < this.#options.graceMs ? givenMs : Math.max(givenMs, this.#longGraceMs);
    const abandonAtMs = performance.now() + graceMs;
    if (abandonAtMs < this.#abandonAtMs) {
      this.#abandonAtMs = abandonAtMs;
      clearTimeout(this.#graceTimer);
      this.#graceTimer = setTimeout(() => this.#finish({ kind: 'abandoned' }), graceMs);
    }
    this.#stopError ??= error;
    this.#abort.abort(toAbortReason(this.#stopError));
  }

  keepOutput(text: string): void {
    if (this.hasEnded || text === '') return;
    this.output ??= new OutputTail(TRY_LOG_BYTES_MAX);
    this.output.push(Buffer.from(text));
  }

  /** Ends the step without waiting for its function. */
  fail(error: unknown): void {
    this.#finish({ kind: 'threw', error });
  }

  /** Ends the step as interrupted, even after its timeout, so that this try does not count. */
  discard(): void {
    if (this.hasEnded) return;
    this.#stopError = undefined;
    this.#finish({ kind: 'abandoned' });
  }

  #timeOut(): void {
    const { timeoutMs, graceMs } = this.#options;
    this.stop({ code: 'timed_out', message: `The step exceeded its timeout of ${timeoutMs} ms` }, graceMs);
  }

  #finish(end: StepEnd): void {
    this.hasEnded = true;
    this.#end.resolve(end);
  }
}
