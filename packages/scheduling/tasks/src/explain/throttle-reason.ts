import type { OpenBreaker } from '../limits/breakers.ts';
import type { RateTarget } from '../limits/rate-limits.ts';
import { formatWait } from './format-wait.ts';

/** The open circuit breaker, or else the rate limit or hold, that delays a task the longest. */
export interface Throttle extends RateTarget {
  /** Whether a handler paused the key with `RetryAfter`. */
  readonly isHold?: boolean;
  readonly breaker?: OpenBreaker;
  /** When it lets the next task start. Undefined if no record shows a delay, so that any delay is under a second. */
  readonly nextAt?: number | undefined;
}

interface ThrottleReason {
  readonly code: 'key_held' | 'breaker_open' | `${Throttle['kind']}_rate_limited`;
  readonly message: string;
}

export function describeThrottle({ kind, name, isHold, nextAt, breaker }: Throttle, now: number): ThrottleReason {
  if (breaker !== undefined) return { code: 'breaker_open', message: describeOpenBreaker(breaker, now) };
  const next = `next start in ${formatWait((nextAt ?? now) - now)}`;
  if (isHold) return { code: 'key_held', message: `key ${name} is held after a RetryAfter: ${next}` };
  return { code: `${kind}_rate_limited`, message: `rate limit of ${kind} ${name}: ${next}` };
}

export function describeOpenBreaker({ kind, name, probe, probeAt }: OpenBreaker, now: number): string {
  const next = probeAt > now ? `next probe in ${formatWait(probeAt - now)}` : 'the next task is its probe';
  return `circuit breaker of ${kind} ${name} is open: ${probe === undefined ? next : `task ${probe.taskId} is its probe`}`;
}
