import { invariant } from '@reeve/base';
import { sleep, timeoutSignal } from '@reeve/base/timers';
import { anySignal, EventHub, type RecipeEvents } from '@reeve/recipes';
import { probeFailed, requireKnownOptions } from '../discovery-error.ts';
import { type Health, nextHealth, unprobed } from './health.ts';

/** A health check. It rejects if the instance is unhealthy. `signal` is aborted on timeout. */
export type Check = (signal: AbortSignal) => Promise<unknown>;

/** Options of a periodic health check. */
export interface ProbeOptions {
  /** `httpCheck`, `tcpCheck`, `commandCheck` or a custom function. */
  readonly check: Check;
  /** Delay between checks in milliseconds. Default: 5,000. */
  readonly intervalMs?: number;
  /** Timeout of one check in milliseconds. Default: 2,000. */
  readonly timeoutMs?: number;
  /** Consecutive failures before a healthy instance is marked unhealthy. Default: 2. */
  readonly failuresToDown?: number;
  /** Consecutive successes before an unhealthy instance is marked healthy. Default: 1. */
  readonly successesToUp?: number;
}

/** Events emitted by a `Probe`. */
export type ProbeEvent =
  /** The instance became healthy. */
  | { readonly kind: 'well' }
  /** The instance became unhealthy. */
  | { readonly kind: 'unwell'; readonly cause: unknown };

/**
 * Runs a health check periodically. The first result sets the state. After that, the state changes only after the
 * configured number of consecutive results.
 */
export class Probe {
  readonly events: RecipeEvents<ProbeEvent>;
  readonly #hub = new EventHub<ProbeEvent>('/');
  readonly #options: Required<ProbeOptions>;
  readonly #stopped = new AbortController();
  #health: Health = unprobed;
  #running: Promise<void> | undefined;

  constructor(options: ProbeOptions) {
    requireKnownOptions(options, '"probe"', {
      check: true,
      intervalMs: true,
      timeoutMs: true,
      failuresToDown: true,
      successesToUp: true,
    });
    this.#options = { intervalMs: 5_000, timeoutMs: 2_000, failuresToDown: 2, successesToUp: 1, ...options };
    this.events = this.#hub;
  }

  get state(): Health['state'] {
    return this.#health.state;
  }

  /** Starts probing. The first check runs immediately. */
  start(): void {
    invariant(this.#running === undefined, 'start() can only be called once');
    this.#running = this.#run();
  }

  /** Stops probing and aborts a running check. Idempotent. */
  async stop(): Promise<void> {
    this.#stopped.abort();
    this.#hub.end();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      await this.#checkOnce(signal);
      await sleep(this.#options.intervalMs, { signal }).catch(() => undefined);
    }
  }

  async #checkOnce(stopped: AbortSignal): Promise<void> {
    const { check, timeoutMs } = this.#options;
    const time = timeoutSignal(timeoutMs);
    try {
      const timeoutError = () => probeFailed(`health check timed out after ${timeoutMs} ms`);
      await runCheck(check, anySignal(time, stopped), timeoutError);
    } catch (cause) {
      if (!stopped.aborted) this.#recordResult('failed', cause);
      return;
    }
    if (!stopped.aborted) this.#recordResult('passed');
  }

  #recordResult(result: 'passed' | 'failed', cause?: unknown): void {
    const before = this.#health.state;
    this.#health = nextHealth(this.#health, result, this.#options);
    const { state } = this.#health;
    if (state === before) return;
    if (state === 'well') this.#hub.emit({ kind: 'well' });
    else this.#hub.emit({ kind: 'unwell', cause });
  }
}

/** Rejects when the signal fires, even if the check ignores it. */
function runCheck(check: Check, signal: AbortSignal, timeoutError: () => Error): Promise<void> {
  return new Promise((resolve, reject) => {
    signal.addEventListener('abort', () => reject(timeoutError()), { once: true });
    // The async wrapper also catches synchronous throws.
    (async () => check(signal))().then(() => resolve(), reject);
  });
}
