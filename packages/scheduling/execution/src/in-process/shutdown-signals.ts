import { type AttemptResult, excuseAfterSignal } from '@reeve/attempts/attempt/attempt-result';
import { findNextShutdown, type NextShutdown } from '@reeve/sdk-core/connecting';

/** The workers that are draining after a signal. The process exits when the last one is done. */
const draining = new Set<ShutdownSignals>();

/** The signal listeners of all workers in this process. */
const ownListeners = new WeakSet<NodeJS.SignalsListener>();

/** Shuts a worker down gracefully when the application receives a stop signal. */
export class ShutdownSignals {
  readonly #signals: readonly NodeJS.Signals[];
  /** Undefined while the worker starts. */
  #drain: (() => Promise<void>) | undefined;
  #received: { readonly signal: NodeJS.Signals; readonly hasNoOtherListener: boolean } | undefined;
  #lastMs = Number.NEGATIVE_INFINITY;
  #next: NextShutdown | undefined;

  constructor(signals: readonly NodeJS.Signals[]) {
    this.#signals = signals;
  }

  /** Call it before the worker starts, or it would miss a signal that the application handles meanwhile. */
  listen(): void {
    if (this.#signals.length > 0) this.#next = findNextShutdown();
    ownListeners.add(this.#onSignal);
    // Prepended, because a `once` listener of the application is gone after it has run, and would not be seen.
    for (const signal of this.#signals) process.prependListener(signal, this.#onSignal);
  }

  /** Call it when the worker has started. It drains at once if a signal has arrived. */
  setDrain(drain: () => Promise<void>): void {
    this.#drain = drain;
    this.#shutDown();
  }

  /** Excuses failures during shutdown, when the application may have closed resources that handlers use. */
  adjustResult(result: AttemptResult): AttemptResult {
    return excuseAfterSignal(result, this.#lastMs);
  }

  close(): void {
    for (const signal of this.#signals) process.off(signal, this.#onSignal);
  }

  // A second signal finds no listener of ours, and kills the process unless the application has its own.
  readonly #onSignal = (signal: NodeJS.Signals): void => {
    const hasNoOtherListener = process
      .listeners(signal)
      .every((listener) => ownListeners.has(listener as NodeJS.SignalsListener));
    this.close();
    this.#lastMs = performance.now();
    this.#received = { signal, hasNoOtherListener };
    this.#shutDown();
  };

  #shutDown(): void {
    if (this.#received === undefined) return;
    const { signal, hasNoOtherListener } = this.#received;
    draining.add(this);
    const drained = this.#drain?.() ?? Promise.resolve();
    this.#next?.waitFor(drained);
    void drained.finally(() => {
      draining.delete(this);
      // Restores the default action of the signal, unless the application listens for it.
      if (draining.size === 0 && hasNoOtherListener) process.kill(process.pid, signal);
    });
  }
}
