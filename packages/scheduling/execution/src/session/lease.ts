import { monotonicMs } from '@reeve/attempts/attempt/monotonic-clock';
import { type Coordination, monotonicClock } from '@reeve/client';

/** The safety margin before the session can expire: this share of its timeout, up to this maximum. */
const MARGIN_SHARE = 0.1;
const MARGIN_MS_MAX = 1_000;

/** The share of the session timeout that caps the grace period. */
const STOP_SHARE = 0.2;

/** How long a worker may assume that it owns its assignments, on the monotonic clock. */
export interface Lease {
  /** When attempts are aborted. */
  readonly stopMs: number;
  /** When runner processes kill themselves. */
  readonly endMs: number;
}

/**
 * Derives the lease from the client's session deadline. The lease ends before the coordinator can expire the session,
 * and so before the primary can reassign a task.
 */
export function computeLease(client: Coordination, graceMs: number): Lease {
  // Read first: if the process is paused after this line, the lease gets shorter, never longer.
  const nowMs = monotonicMs();
  const timeoutMs = client.sessionTimeoutMs;
  const leftMs = client.sessionDeadline - monotonicClock.now();
  const endMs = nowMs + leftMs - Math.min(MARGIN_MS_MAX, timeoutMs * MARGIN_SHARE);
  return { endMs, stopMs: endMs - Math.min(graceMs, timeoutMs * STOP_SHARE) };
}
