import { setTimeout } from '@reeve/base/timers';
/** Runs an action as soon as possible, but at most once every `everyMs`. */
export class Throttle {
  readonly #everyMs: number;
  readonly #action: () => void;
  #timer: NodeJS.Timeout | undefined;
  #readyAt = 0;

  constructor(everyMs: number, run: () => void) {
    this.#everyMs = everyMs;
    this.#action = run;
  }

  /** Schedules the action. Calls made while it is pending are coalesced. */
  schedule(): void {
    if (this.#timer !== undefined) return;
    const run = () => {
      this.#timer = undefined;
      this.#readyAt = performance.now() + this.#everyMs;
      this.#action();
    };
    this.#timer = setTimeout(run, Math.max(0, this.#readyAt - performance.now()));
  }

  /** Cancels the pending action. */
  cancel(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}
