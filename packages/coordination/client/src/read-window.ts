import { onAbort } from '@reeve/base/signals';
import { clientError } from './client-error.ts';
import type { RequestOptions } from './coordination.ts';
import { waitPatiently } from './session/stall-timers.ts';

/** No further bulk read is sent while replies of this size are expected. Any other request waits behind them. */
export const WINDOW_BYTES = 512 * 1024;
/** Bounds the replies in flight when the znodes turn out to be larger than expected. */
const REQUESTS_MAX = 18;
/** The client's default request timeout. */
const WAIT_MS_DEFAULT = 15_000;
const KINDS_MAX = 4_096;

/** Flow control for the bulk reads of one client. They share one window of reply bytes, and take turns in it. */
export class ReadWindow {
  /** Whether the server ends a reply at the requested size. Undefined until it has been probed. */
  hasReplyLimit: boolean | undefined;
  /** The recent reply bytes per znode, by kind of znode. */
  readonly #sizes = new Map<string, number>();
  readonly #waiters = new Set<() => void>();
  #bytes = 0;
  #requests = 0;

  /** Whether a request may be sent without waiting for its turn. */
  get isOpen(): boolean {
    return this.#waiters.size === 0 && this.#hasRoom;
  }

  get #hasRoom(): boolean {
    return this.#bytes < WINDOW_BYTES && this.#requests < REQUESTS_MAX;
  }

  /** Returns the expected reply bytes per znode, or undefined before the first reply of that kind. */
  estimate(kind: string): number | undefined {
    return this.#sizes.get(kind);
  }

  /** Records the bytes per znode of a reply. The estimate rises at once, and falls gradually. */
  learn(kind: string, bytes: number): void {
    const known = this.#sizes.get(kind);
    if (known === undefined && this.#sizes.size === KINDS_MAX) this.#sizes.clear();
    this.#sizes.set(kind, Math.max(bytes, (bytes + (known ?? 0)) / 2));
  }

  /** Counts a request that was sent. */
  hold(bytes: number): void {
    this.#bytes += bytes;
    this.#requests += 1;
  }

  /** Uncounts a request that has settled, and admits the next ones. */
  release(bytes: number): void {
    this.#bytes -= bytes;
    this.#requests -= 1;
    for (const admit of this.#waiters) {
      if (!this.#hasRoom) return;
      admit();
    }
  }

  /** Calls `send` when it is the caller's turn. Rejects like a request that timed out or was aborted. */
  wait(send: () => void, { signal, timeoutMs = WAIT_MS_DEFAULT }: RequestOptions): Promise<void> {
    return new Promise((resolve, reject) => {
      const leave = () => {
        this.#waiters.delete(admit);
        cancelTimeout();
        stopListening?.();
      };
      const admit = () => {
        leave();
        send();
        resolve();
      };
      const fail = (code: 'aborted' | 'deadline_exceeded') => {
        leave();
        reject(clientError({ code, outcome: 'failed', op: 'multiRead' }));
      };
      const cancelTimeout = waitPatiently(timeoutMs, () => fail('deadline_exceeded'));
      const stopListening = signal === undefined || signal.aborted ? undefined : onAbort(signal, () => fail('aborted'));
      this.#waiters.add(admit);
      if (signal?.aborted) fail('aborted');
    });
  }
}
