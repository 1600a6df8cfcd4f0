import { monotonicMs } from '@reeve/attempts/attempt/monotonic-clock';
import { setInterval } from '@reeve/base/timers';
import type { Coordination } from '@reeve/client';
import type { WorkerPool } from '../pool/worker-pool.ts';
import { computeLease, type Lease } from './lease.ts';

/** The lease is renewed and the queue is checked at least this often, and this many times per session timeout. */
const TICK_MS_MAX = 1_000;
const TICKS_PER_SESSION = 10;
/** The rate without tasks. A lease lasts more than half a session timeout. */
const TICKS_PER_SESSION_IDLE = 4;

interface LeaseKeeperOptions {
  readonly client: Coordination;
  readonly pool: Pick<WorkerPool, 'renewLease'>;
  readonly graceMs: number;
  /** Whether the worker has assignments. */
  readonly isBusy: () => boolean;
  readonly onRenewed: () => void;
  readonly onLost: (reason: string) => void;
}

/** Renews the lease of a session's attempts on a timer, and reports when it has run out. */
export class LeaseKeeper {
  readonly #options: LeaseKeeperOptions;
  #lease: Lease;
  #ticker: NodeJS.Timeout | undefined;
  #pace: 'idle' | 'busy' | undefined;
  #isStopped = false;

  constructor(options: LeaseKeeperOptions) {
    this.#options = options;
    this.#lease = computeLease(options.client, options.graceMs);
  }

  start(): void {
    this.#options.pool.renewLease(this.#lease.endMs);
    this.#tickAt('idle');
  }

  /** Reports a lease that has ended, without waiting for the next tick. */
  check(): void {
    if (monotonicMs() >= this.#lease.endMs) this.#tick();
  }

  /** Call when an assignment arrives. Renews the lease at once if the worker was idle. */
  wake(): void {
    if (this.#pace === 'idle') this.#tick();
  }

  stop(): void {
    this.#isStopped = true;
    clearInterval(this.#ticker);
  }

  #tick(): void {
    if (this.#isStopped) return;
    const { pool, client, graceMs, isBusy, onRenewed, onLost } = this.#options;
    const nowMs = monotonicMs();
    // Checks the old lease first: if this process was paused beyond it, the runners have killed themselves.
    if (nowMs >= this.#lease.endMs) return onLost('the lease expired');
    this.#lease = computeLease(client, graceMs);
    if (nowMs >= this.#lease.stopMs) return onLost('the coordinator did not respond in time');
    pool.renewLease(this.#lease.endMs);
    onRenewed();
    this.#tickAt(isBusy() ? 'busy' : 'idle');
  }

  /** An idle worker ticks less often, because waking the runners is most of its CPU time. */
  #tickAt(pace: 'idle' | 'busy'): void {
    if (this.#pace === pace) return;
    this.#pace = pace;
    clearInterval(this.#ticker);
    const { sessionTimeoutMs } = this.#options.client;
    const busyMs = Math.min(TICK_MS_MAX, sessionTimeoutMs / TICKS_PER_SESSION);
    this.#ticker = setInterval(
      () => this.#tick(),
      pace === 'busy' ? busyMs : sessionTimeoutMs / TICKS_PER_SESSION_IDLE,
    );
  }
}
