import { type AttemptResult, excuseAfterSignal } from '../attempt/attempt-result.ts';

/** What the workers of this program have under way since a signal: it ends when the last of them is done. */
const leaving = new Set<ShutdownSignals>();

/** The listeners of all workers of this program. */
const ours = new WeakSet<NodeJS.SignalsListener>();

/** Lets a worker leave in an orderly way when its program is sent a signal to stop. */
export class ShutdownSignals {
  readonly #signals: readonly NodeJS.Signals[];
  #leave: () => Promise<void> = async () => {};
  #lastMs = Number.NEGATIVE_INFINITY;

  constructor(signals: readonly NodeJS.Signals[]) {
    this.#signals = signals;
  }

  listen(leave: () => Promise<void>): void {
    this.#leave = leave;
    ours.add(this.#onSignal);
    // Before those of the program: one that listens once is forgotten when it has been called.
    for (const signal of this.#signals) process.prependListener(signal, this.#onSignal);
  }

  /** What an attempt came to: a program that is about to end may have closed what its handlers need. */
  adjustResult(outcome: AttemptResult): AttemptResult {
    return excuseAfterSignal(outcome, this.#lastMs);
  }

  close(): void {
    for (const signal of this.#signals) process.off(signal, this.#onSignal);
  }

  // A second signal finds no listener of ours, and so ends the program at once unless that has its own.
  readonly #onSignal = (signal: NodeJS.Signals): void => {
    const isForUs = process.listeners(signal).every((listener) => ours.has(listener as NodeJS.SignalsListener));
    this.close();
    this.#lastMs = performance.now();
    leaving.add(this);
    void this.#leave().finally(() => {
      leaving.delete(this);
      // Without our listener the signal would have ended the program, unless it has others.
      if (leaving.size === 0 && isForUs) process.kill(process.pid, signal);
    });
  };
}
