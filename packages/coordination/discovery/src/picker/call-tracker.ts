import { type Backoff, backoffMs, type Random } from '@reeve/base';

/** The outcome of a call. `unknown` means that the caller aborted it. */
export type Outcome = 'ok' | 'failed' | 'unknown';

/** Outlier ejection: when a failing instance is taken out of rotation, and for how long. */
export interface EjectionOptions {
  /** Consecutive failures before ejection. Default: 1. */
  readonly failures?: number;
  /** The ejection time. Default: 1 s, doubling with each consecutive ejection up to 1 minute, with 20% jitter. */
  readonly backoff?: Backoff;
}

const DEFAULT_BACKOFF: Backoff = { baseMs: 1_000, factor: 2, ceilingMs: 60_000, jitter: 0.2 };

interface InstanceStats {
  inFlight: number;
  /** Failures since the last success or ejection. */
  failures: number;
  /** Ejections since the last success. */
  ejections: number;
  ejectedUntil: number;
}

/** Tracks the calls in flight and the ejection state of each instance, for one caller. */
export class CallTracker {
  readonly #stats = new Map<string, InstanceStats>();
  readonly #failuresMax: number;
  readonly #backoff: Backoff;
  readonly #random: Random;

  constructor({ failures = 1, backoff = DEFAULT_BACKOFF }: EjectionOptions = {}, random: Random = Math.random) {
    this.#failuresMax = failures;
    this.#backoff = backoff;
    this.#random = random;
  }

  inFlight(id: string): number {
    return this.#stats.get(id)?.inFlight ?? 0;
  }

  isEjected(id: string, now: number): boolean {
    return (this.#stats.get(id)?.ejectedUntil ?? 0) > now;
  }

  /** Records the start of a call. */
  called(id: string): void {
    const stats = this.#stats.get(id) ?? { inFlight: 0, failures: 0, ejections: 0, ejectedUntil: 0 };
    stats.inFlight += 1;
    this.#stats.set(id, stats);
  }

  /** Records the outcome of a call. Returns the ejection time in milliseconds if this ejects the instance. */
  answered(id: string, outcome: Outcome, now: number): number | undefined {
    const stats = this.#stats.get(id);
    // The instance was removed during the call.
    if (stats === undefined) return undefined;
    stats.inFlight = Math.max(0, stats.inFlight - 1);
    if (outcome === 'failed') return this.#failed(stats, now);
    if (outcome === 'unknown') return undefined;
    stats.failures = 0;
    // A success from a call that started before the ejection does not show recovery.
    if (stats.ejectedUntil <= now) stats.ejections = 0;
    return undefined;
  }

  /** Drops the state of an instance that was removed or re-registered. */
  forget(id: string): void {
    this.#stats.delete(id);
  }

  #failed(stats: InstanceStats, now: number): number | undefined {
    // Concurrent failures cause only one ejection.
    if (stats.ejectedUntil > now) return undefined;
    stats.failures += 1;
    if (stats.failures < this.#failuresMax) return undefined;
    stats.failures = 0;
    stats.ejections += 1;
    const forMs = backoffMs(this.#backoff, stats.ejections, this.#random);
    stats.ejectedUntil = now + forMs;
    return forMs;
  }
}
