/** Shared, because `abort()` without a reason captures a stack each time. */
const ENDED = new DOMException('This operation was aborted', 'AbortError');

/** A flag that provides an `AbortSignal` on demand. */
export interface LazySignal {
  readonly aborted: boolean;
  readonly signal: AbortSignal;
}

/** Like `AbortController`, but creates its signal on first use, because that takes microseconds. */
export class LazyAbort implements LazySignal {
  #controller: AbortController | undefined;
  #reason: unknown;

  get aborted(): boolean {
    return this.#reason !== undefined;
  }

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.aborted) this.#controller.abort(this.#reason);
    return this.#controller.signal;
  }

  abort(reason: unknown = ENDED): void {
    this.#reason ??= reason;
    this.#controller?.abort(this.#reason);
  }
}
