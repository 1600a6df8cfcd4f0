import { onAbort } from '@reeve/base/signals';
import type { DurablePass, Pace } from '../engine/durable-pass.ts';

/**
 * A local handler reacts to an outcome before it gets the next one. A remote one takes a poll, during which the loser of a race
 * may end. This pace holds back that outcome and any suspension until the handler's next call, so that all replays agree.
 */
export class HostedPace implements Pace {
  readonly #pace: Pace;
  /** Present while the handler is between two calls. */
  #held: (() => void)[] | undefined;

  constructor(pace: Pace) {
    this.#pace = pace;
  }

  readonly afterMicrotasks = (callback: () => void): void => {
    this.#pace.afterMicrotasks(() => (this.#held === undefined ? callback() : this.#held.push(callback)));
  };

  readonly pause: Pace['pause'] = (ms, signal) => this.#pace.pause(ms, signal);

  readonly runStep: NonNullable<Pace['runStep']> = (step, run) =>
    this.#pace.runStep === undefined ? run() : this.#pace.runStep(step, run);

  /** Resolves like `arrived`. A cancelled handler that hangs holds up its pass for at most one grace period. */
  async awaitHandler(pass: DurablePass, arrived: Promise<void>): Promise<void> {
    if (pass.openCalls === 0 || pass.over.aborted) return arrived;
    const ended = new AbortController();
    const unsubscribe = onAbort(pass.over.signal, () => ended.abort());
    const held: (() => void)[] = [];
    this.#held = held;
    const hold = async () => {
      do await this.pause(pass.host.graceMs, ended.signal);
      while (!ended.signal.aborted && !pass.isCancelled);
      unsubscribe();
      if (this.#held === held) this.#held = undefined;
      for (const callback of held) this.afterMicrotasks(callback);
    };
    void pass.suspender.work(hold);
    await arrived;
    this.#held = undefined;
    ended.abort();
  }
}
