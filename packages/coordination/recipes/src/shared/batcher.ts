import type { RecipeError } from '../recipe/recipe-error.ts';
import { raceWithAbort, toAbortSignal, type WaitOptions } from '../recipe/waiting.ts';

/** A queued request and the callbacks that settle it. */
export interface Pending<Request, Result> {
  readonly request: Request;
  resolve(result: Result): void;
  reject(error: unknown): void;
}

/**
 * Processes requests in batches, one batch at a time. Requests made during a batch form the next one, so batching adds
 * no delay.
 */
export class Batcher<Request, Result> {
  /** The requests that no batch has taken yet, oldest first. */
  readonly pending: Pending<Request, Result>[] = [];
  readonly #path: string;
  readonly #work: (pending: Pending<Request, Result>[]) => Promise<void>;
  readonly #onCancel: () => void;
  #working: Promise<void> | undefined;
  #ended: RecipeError | undefined;

  /**
   * @param path the recipe's path, for error messages
   * @param work removes requests from the front of the queue and settles them. Must not throw.
   * @param onCancel called when a queued request is cancelled
   */
  constructor(
    path: string,
    work: (pending: Pending<Request, Result>[]) => Promise<void>,
    onCancel: () => void = () => undefined,
  ) {
    this.#path = path;
    this.#work = work;
    this.#onCancel = onCancel;
  }

  /** Queues a request and waits for its result. An abort cancels it only if its batch has not started. */
  request(request: Request, options: WaitOptions = {}): Promise<Result> {
    if (this.#ended !== undefined) return Promise.reject(this.#ended);
    const { promise: result, resolve, reject } = Promise.withResolvers<Result>();
    const pending = { request, resolve, reject };
    this.pending.push(pending);
    // Defer to a microtask, so that requests made synchronously form one batch.
    this.#working ??= Promise.resolve().then(() => this.#run());
    if (options.signal === undefined && options.timeoutMs === undefined) return result;
    const abortSignal = toAbortSignal(options);
    const cancel = () => this.#cancel(pending);
    abortSignal.addEventListener('abort', cancel, { once: true });
    if (abortSignal.aborted) cancel();
    return raceWithAbort(abortSignal, this.#path, result).finally(() =>
      abortSignal.removeEventListener('abort', cancel),
    );
  }

  /** Rejects all queued and future requests. */
  end(reason: RecipeError): void {
    this.#ended = reason;
    for (const { reject } of this.pending.splice(0)) reject(reason);
  }

  /** Waits until no batch is running. */
  async idle(): Promise<void> {
    await this.#working;
  }

  #cancel(pending: Pending<Request, Result>): void {
    const at = this.pending.indexOf(pending);
    if (at === -1) return;
    this.pending.splice(at, 1);
    this.#onCancel();
  }

  async #run(): Promise<void> {
    while (this.pending.length > 0) await this.#work(this.pending);
    this.#working = undefined;
  }
}

/** Returns how many of the first items fit into `bytesMax`. The first one always does. */
export function countFitting(sizes: readonly number[], bytesMax: number): number {
  let bytes = 0;
  const end = sizes.findIndex((size, at) => {
    bytes += size;
    return at > 0 && bytes > bytesMax;
  });
  return end === -1 ? sizes.length : end;
}
