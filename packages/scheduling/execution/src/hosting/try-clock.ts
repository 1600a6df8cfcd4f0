import { setTimeout } from '@reeve/base/timers';
import type { StepTimeout } from '../durable/step-execution.ts';

/** The shortest pause before the worker is asked again. */
const ASK_MS_MIN = 50;

/**
 * Times a try by what its worker reports. The console's own clock would also count slow polls, and so fail a step that has
 * succeeded in time. It only tells when to ask the worker for a report.
 */
export class TryClock {
  /** Whether the try may have reached its timeout since the last report. */
  isDue = false;
  readonly #onDue: () => void;
  #timeout: StepTimeout | undefined;
  #ranMs: number | undefined;
  /** The latest time at which it can have begun, by `performance.now()`. */
  #beganMs = Number.POSITIVE_INFINITY;
  #timer: NodeJS.Timeout | undefined;

  constructor(onDue: () => void) {
    this.#onDue = onDue;
  }

  start(timeout: StepTimeout | undefined): void {
    this.#timeout = timeout;
    this.#check();
  }

  /** Takes a report that the try is still running. Without `ranMs`, the time counts from the first one. */
  noteRunning(ranMs: number | undefined): void {
    const now = performance.now();
    this.#beganMs = Math.min(this.#beganMs, now - (ranMs ?? 0));
    this.#ranMs = ranMs ?? now - this.#beganMs;
    this.#check();
  }

  stop(): void {
    this.start(undefined);
  }

  #check(): void {
    const timeout = this.#timeout;
    clearTimeout(this.#timer);
    this.isDue = false;
    if (timeout === undefined || this.#ranMs === undefined) return;
    if (this.#ranMs >= timeout.timeoutMs) {
      this.#timeout = undefined;
      timeout.expire();
      return;
    }
    const ask = () => {
      this.isDue = true;
      this.#onDue();
    };
    this.#timer = setTimeout(ask, Math.max(ASK_MS_MIN, this.#beganMs + timeout.timeoutMs - performance.now())).unref();
  }
}
