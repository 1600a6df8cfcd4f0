import { setMaxListeners } from 'node:events';
import { invariant } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { type Coordination, isFinal, waitPatiently } from '@reeve/client';
import { RecipeError, recipeError } from './recipe-error.ts';

/** Limits how long a call waits. By default it waits indefinitely. */
export interface WaitOptions {
  /** Fails the call with `aborted`. */
  readonly signal?: AbortSignal | undefined;
  /** Fails the call with `deadline_exceeded` after this many milliseconds. 0 means do not wait. */
  readonly timeoutMs?: number | undefined;
}

/** Caches combined signals, because each `AbortSignal.any` result leaks for as long as its sources live. */
const pairs = new WeakMap<AbortSignal, WeakMap<AbortSignal, AbortSignal>>();

/** Keeps the sources of a combined signal alive. Node holds them weakly, so a timeout could be collected unfired. */
const sources = new WeakMap<AbortSignal, readonly AbortSignal[]>();

const never = unbounded(new AbortController().signal);

/** Like `AbortSignal.any`, but cached, so repeated calls with the same signals do not leak. */
export function anySignal(...parts: readonly AbortSignal[]): AbortSignal {
  return parts.length === 0 ? never : unbounded(parts.reduce(combine));
}

function combine(one: AbortSignal, other: AbortSignal): AbortSignal {
  const known = pairs.getOrInsertComputed(one, () => new WeakMap());
  return known.getOrInsertComputed(other, () => {
    const either = AbortSignal.any([one, other]);
    sources.set(either, [one, other]);
    return either;
  });
}

/** Disables Node's listener leak warning, because any number of callers may wait on one signal. */
function unbounded(signal: AbortSignal): AbortSignal {
  setMaxListeners(0, signal);
  return signal;
}

/** Returns a signal that is aborted by the options' signal or timeout, or by any of `others`. */
export function toAbortSignal({ signal, timeoutMs }: WaitOptions, ...others: readonly AbortSignal[]): AbortSignal {
  invariant(timeoutMs === undefined || timeoutMs >= 0, 'timeoutMs must not be negative');
  const abortSignal = anySignal(...others, ...(signal === undefined ? [] : [signal]));
  return timeoutMs === undefined || timeoutMs === Number.POSITIVE_INFINITY
    ? abortSignal
    : withDeadline(Math.ceil(timeoutMs), abortSignal);
}

/** Returns options with which several waits in a row share one deadline. With a timeout of 0, each tries once. */
export function shareDeadline({ signal, timeoutMs }: WaitOptions): WaitOptions {
  return timeoutMs === 0 ? { signal, timeoutMs } : { signal: toAbortSignal({ signal, timeoutMs }) };
}

/** Returns a signal that is aborted on timeout or with `earlier`. Detaches from `earlier` on timeout. */
function withDeadline(timeoutMs: number, earlier: AbortSignal): AbortSignal {
  const limited = new AbortController();
  const pass = () => {
    cancelTimeout();
    limited.abort(earlier.reason);
  };
  const expire = () => {
    earlier.removeEventListener('abort', pass);
    limited.abort(new DOMException('The operation timed out', 'TimeoutError'));
  };
  const cancelTimeout = waitPatiently(timeoutMs, expire, { ref: false });
  if (earlier.aborted) pass();
  else earlier.addEventListener('abort', pass, { once: true });
  return limited.signal;
}

/** Converts the abort reason of a signal to a `RecipeError`. */
export function toAbortError({ reason }: AbortSignal, path: string): RecipeError {
  if (reason instanceof RecipeError) return reason;
  // Match by name, because a `DOMException` is not an `Error` in every realm.
  const isTimeout = typeof reason === 'object' && (reason as { name?: unknown } | null)?.name === 'TimeoutError';
  return recipeError(isTimeout ? 'deadline_exceeded' : 'aborted', path);
}

/** Settles like `work`, or rejects with a `RecipeError` if `signal` is aborted first. */
export function raceWithAbort<T>(signal: AbortSignal, path: string, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = () => reject(toAbortError(signal, path));
    if (signal.aborted) abort();
    signal.addEventListener('abort', abort, { once: true });
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}

/**
 * Runs work that may have no request in flight to fail. Its signal is aborted with `stopped`, and with `session_over` when
 * the session ends.
 */
export async function duringSession<T>(
  { client, path, stopped }: { readonly client: Coordination; readonly path: string; readonly stopped: AbortSignal },
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const ended = new AbortController();
  const check = () => {
    if (stopped.aborted) ended.abort(stopped.reason);
    else if (isFinal(client.state)) ended.abort(recipeError('session_over', path));
  };
  const subscriptions = [client.onSession(check), onAbort(stopped, check)];
  check();
  try {
    return await work(ended.signal);
  } finally {
    for (const unsubscribe of subscriptions) unsubscribe();
  }
}
