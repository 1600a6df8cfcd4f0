import type { Random } from '../system/ports.ts';
import { type Backoff, backoffMs } from './backoff.ts';
import { setTimeout, sleep } from './timers.ts';

export interface RetryOptions {
  readonly backoff: Backoff;
  /** Stops the retries: the call rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** Called after each failure, before the wait. Throw from it to give up. */
  readonly onError?: (error: unknown, retry: { readonly failures: number; readonly waitMs: number }) => void;
  readonly random?: Random | undefined;
}

/** Calls `operation` until it resolves, with a backoff between the calls. The operation must be idempotent. */
export async function retry<T>(
  operation: () => Promise<T>,
  { backoff, signal, onError, random = Math.random }: RetryOptions,
): Promise<T> {
  for (let failures = 1; ; failures += 1) {
    signal?.throwIfAborted();
    try {
      return await operation();
    } catch (error) {
      signal?.throwIfAborted();
      const waitMs = backoffMs(backoff, failures, random);
      onError?.(error, { failures, waitMs });
      await sleep(waitMs, { signal });
    }
  }
}

/** The result of `withTimeout` when the timeout came first. */
export const TIMED_OUT: unique symbol = Symbol('timed out');

/** Waits at most `ms` for a promise. A timeout does not cancel the work behind the promise. */
export async function withTimeout<T>(promise: Promise<T>, ms: number): Promise<T | typeof TIMED_OUT> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<typeof TIMED_OUT>((resolve) => {
    timer = setTimeout(() => resolve(TIMED_OUT), ms);
  });
  try {
    return await Promise.race([promise, timeout]);
  } finally {
    clearTimeout(timer);
  }
}
