import { onAbort } from '@reeve/base/signals';
import { setTimeout } from '@reeve/base/timers';
import { ReeveError, requireMilliseconds, requireSignal } from '@reeve/sdk/in-handler';

/** How long a caller waits, and who may call it off. */
export interface CallLimits {
  readonly signal?: AbortSignal | undefined;
  readonly timeoutMs?: number | undefined;
}

/** Something else that ends a call, and what it then rejects with. */
interface Stop {
  readonly signal: AbortSignal;
  readonly error: () => ReeveError;
}

/** What `start` comes to, or a rejection when the caller does not wait any longer: as in the SDK. */
export async function limited<T>(
  start: () => Promise<T>,
  { signal, timeoutMs }: CallLimits = {},
  stop?: Stop,
): Promise<T> {
  requireSignal(signal);
  if (timeoutMs !== undefined) requireMilliseconds(timeoutMs, 'timeoutMs');
  const aborted = () => new ReeveError({ code: 'aborted' }, 'it was called off');
  const stopped = stop?.error ?? aborted;
  if (signal?.aborted === true) throw aborted();
  if (stop?.signal.aborted === true) throw stopped();
  const release: (() => void)[] = [];
  const over = new Promise<never>((_, reject) => {
    if (signal !== undefined) release.push(onAbort(signal, () => reject(aborted())));
    if (stop !== undefined) release.push(onAbort(stop.signal, () => reject(stopped())));
    if (timeoutMs === undefined || timeoutMs === Number.POSITIVE_INFINITY) return;
    const late = () =>
      reject(new ReeveError({ code: 'deadline_exceeded' }, `it did not happen within ${timeoutMs} ms`));
    // An answer that came while this process was held up is read first.
    const timer = setTimeout(() => setImmediate(late), timeoutMs);
    release.push(() => clearTimeout(timer));
  });
  try {
    return await Promise.race([start(), over]);
  } finally {
    for (const one of release) one();
  }
}
