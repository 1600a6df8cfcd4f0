import { setTimeout } from '@reeve/base/timers';
import type { RunningStep } from '@reeve/tasks';

/** A step is shown as running only after this long, so that faster steps cause no message and no write. */
export const SLOW_STEP_MS = 2_000;
const SHOWN_MAX = 10;

/** Reports the steps of an attempt that run for long. The journal has a step only once its first try has ended. */
export class SlowSteps {
  readonly #onChange: (steps: readonly RunningStep[]) => void;
  /** Oldest first. */
  readonly #steps: RunningStep[] = [];

  constructor(onChange: (steps: readonly RunningStep[]) => void) {
    this.#onChange = onChange;
  }

  /** Returns the function to call when the try has ended. */
  watch(step: RunningStep): () => void {
    const timer = setTimeout(() => this.#report(this.#steps.push(step) - 1), SLOW_STEP_MS).unref();
    return () => {
      clearTimeout(timer);
      const at = this.#steps.indexOf(step);
      if (at < 0) return;
      this.#steps.splice(at, 1);
      this.#report(at);
    };
  }

  #report(changedAt: number): void {
    if (changedAt < SHOWN_MAX) this.#onChange(this.#steps.slice(0, SHOWN_MAX));
  }
}
