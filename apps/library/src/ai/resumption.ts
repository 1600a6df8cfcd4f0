import { deferred } from '@reeve/base';

/**
 * The AI SDK's request to resume a chat. All its requests share one status, so this one has to end before the user's next
 * begins. The lookup of the chat's latest task continues then, because the next request builds on that task.
 */
export class Resumption {
  readonly #lookup = new AbortController();
  readonly #superseded = deferred();
  #isSuperseded = false;

  constructor(signal: AbortSignal | undefined) {
    const abort = () => this.#isSuperseded || this.#lookup.abort(signal?.reason);
    if (signal?.aborted) abort();
    signal?.addEventListener('abort', abort, { once: true });
  }

  /** Fires when the chat is stopped or unmounted. */
  get signal(): AbortSignal {
    return this.#lookup.signal;
  }

  /** Returns nothing as soon as it is superseded. */
  until<T>(lookup: Promise<T>): Promise<T | undefined> {
    return Promise.race([lookup, this.#superseded.promise.then(() => undefined)]);
  }

  supersede(): void {
    this.#isSuperseded = true;
    this.#superseded.resolve();
  }
}
