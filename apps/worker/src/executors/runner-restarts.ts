import { type Backoff, backoffMs, type Logger } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';

const restartBackoff: Backoff = { baseMs: 200, factor: 2, ceilingMs: 10_000, jitter: 0.2 };

/** The backoff after runner processes fail to start. */
export class RunnerRestarts {
  readonly #logger: Logger;
  readonly #onDue: () => void;
  #failures = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor({ logger, onDue }: { readonly logger: Logger; readonly onDue: () => void }) {
    this.#logger = logger;
    this.#onDue = onDue;
  }

  /** Whether the latest runner started successfully. */
  get isHealthy(): boolean {
    return this.#failures === 0;
  }

  get isBackingOff(): boolean {
    return this.#timer !== undefined;
  }

  succeeded(): void {
    this.#failures = 0;
  }

  failed(reason: string): void {
    this.#failures += 1;
    const waitMs = backoffMs(restartBackoff, this.#failures, Math.random);
    this.#logger.error({ event: 'runner_start_failed', waitMs, reason }, 'a runner process failed to start; retrying');
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.#onDue();
    }, waitMs);
  }

  stop(): void {
    clearTimeout(this.#timer);
  }
}
