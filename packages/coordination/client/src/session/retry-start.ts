import { type Backoff, codeOf } from '@reeve/base';
import { retry } from '@reeve/base/async';

/** How long a process keeps trying to start, by default. */
export const START_TIMEOUT_MS = 300_000;

const START_BACKOFF: Backoff = { baseMs: 200, factor: 2, ceilingMs: 5_000, jitter: 0.5 };

/** Errors that pass without an operator. Rejected credentials and invalid options are not among them. */
const TRANSIENT_CODES: ReadonlySet<string | undefined> = new Set([
  // The coordinators are starting, electing a leader or overloaded.
  'connection_loss',
  'deadline_exceeded',
  'not_read_only',
  'operation_timeout',
  'request_timeout',
  'session_expired',
  'session_lost',
  'session_moved',
  'session_over',
  'throttled_op',
  'unreachable',
  // The network, a DNS record or a database is not up yet.
  'EAI_AGAIN',
  'ECONNREFUSED',
  'ECONNRESET',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'ENOTFOUND',
  'ETIMEDOUT',
  // PostgreSQL's cannot_connect_now.
  '57P03',
]);

export interface RetryStartOptions {
  /** No attempt starts after this time. 0 means no limit. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
  /** Additional error codes that this process retries. */
  readonly transientCodes?: readonly string[];
  readonly onRetry: (error: unknown, waitMs: number) => void;
}

/**
 * Starts a long-running process, and retries with backoff while the failure is transient. `start` must clean up after
 * a failed attempt.
 *
 * @throws the first permanent error, or the last error before the timeout
 */
export function retryStart<T>(start: () => Promise<T>, options: RetryStartOptions): Promise<T> {
  const { timeoutMs, signal, transientCodes = [], onRetry } = options;
  const codes = new Set([...TRANSIENT_CODES, ...transientCodes]);
  const giveUpAt = performance.now() + (timeoutMs || Number.POSITIVE_INFINITY);
  return retry(start, {
    backoff: START_BACKOFF,
    signal,
    onError: (error, { waitMs }) => {
      if (!hasCode(error, codes) || performance.now() + waitMs > giveUpAt) throw error;
      onRetry(error, waitMs);
    },
  });
}

function hasCode(error: unknown, codes: ReadonlySet<string | undefined>): boolean {
  if (codes.has(codeOf(error))) return true;
  return typeof error === 'object' && error !== null && 'cause' in error && hasCode(error.cause, codes);
}
