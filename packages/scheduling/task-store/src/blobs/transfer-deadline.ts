import { onAbort } from '@reeve/base/signals';
import { waitPatiently } from '@reeve/client';
import { toUnavailableError } from './blob-protocol.ts';

/** Ends a transfer that never falls silent. The largest value needs 10 KB/s. */
export const TRANSFER_MS_MAX = 3_600_000;

/** Aborts a transfer after a silence, or after `TRANSFER_MS_MAX` in all. */
export class TransferDeadline {
  readonly #controller = new AbortController();
  readonly #release: readonly (() => void)[];
  #cancelWait: (() => void) | undefined;

  /** @param parent also aborts the transfer */
  constructor(parent?: AbortSignal) {
    const expire = () => this.abort(toUnavailableError(`the transfer took more than ${TRANSFER_MS_MAX / 60_000} min`));
    this.#release = [
      waitPatiently(TRANSFER_MS_MAX, expire, { ref: false }),
      ...(parent === undefined ? [] : [onAbort(parent, () => this.abort(parent.reason))]),
    ];
    if (parent?.aborted === true) this.abort(parent.reason);
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Aborts the transfer unless the next call follows within `ms`. */
  expectProgress(ms: number, toError: (ms: number) => Error): void {
    this.#cancelWait?.();
    if (!this.signal.aborted) this.#cancelWait = waitPatiently(ms, () => this.abort(toError(ms)), { ref: false });
  }

  /** Rejects as soon as the transfer is aborted. The work behind the promise continues. */
  race<T>(promise: Promise<T>): Promise<T> {
    const { signal } = this;
    return new Promise((resolve, reject) => {
      if (signal.aborted) reject(signal.reason);
      promise.then(resolve, reject).finally(onAbort(signal, () => reject(signal.reason)));
    });
  }

  abort(reason: unknown): void {
    this.dispose();
    this.#controller.abort(reason);
  }

  /** Stops the timers of a transfer that has finished. */
  dispose(): void {
    this.#cancelWait?.();
    for (const release of this.#release) release();
  }
}
