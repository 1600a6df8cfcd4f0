import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { withTimeout } from '@reeve/base/async';

/** Lets the requests in flight finish during a graceful shutdown. */
export class RequestDrain {
  readonly #inFlight = new Map<ServerResponse, AbortController>();

  /** Tracks a request until its response closes. */
  track(response: ServerResponse): void {
    this.#inFlight.set(response, new AbortController());
    response.once('close', () => this.#inFlight.delete(response));
  }

  /** The signal that tells a long poll to stop waiting, because the shutdown has begun or the client is gone. */
  stopSignal(response: ServerResponse): AbortSignal {
    return this.#inFlight.get(response)?.signal ?? AbortSignal.abort();
  }

  /** Resolves when all responses have closed, or after `timeoutMs`. */
  async drain(timeoutMs: number): Promise<void> {
    const closed = [...this.#inFlight.keys()].map((response) => once(response, 'close'));
    for (const controller of this.#inFlight.values()) controller.abort();
    await withTimeout(Promise.allSettled(closed), timeoutMs);
  }
}
