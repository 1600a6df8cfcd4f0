import { onAbort } from '@reeve/base/signals';
import { setTimeout } from '@reeve/base/timers';
import { ReeveError, requireMilliseconds, requireSignal } from '@reeve/sdk/in-handler';

/** The options that end a handler's call early. */
export interface CallLimits {
  readonly signal?: AbortSignal | undefined;
  readonly timeoutMs?: number | undefined;
}

/** A second abort signal, with its own error. */
interface Stop {
  readonly signal: AbortSignal;
  readonly error: () => ReeveError;
}

/** Runs `start` with the abort and timeout behaviour of SDK calls. */
export async function withCallLimits<T>(
  start: () => Promise<T>,
  { signal, timeoutMs }: CallLimits = {},
  stop?: Stop,
): Promise<T> {
  requireSignal(signal);
  if (timeoutMs !== undefined) requireMilliseconds(timeoutMs, 'timeoutMs');
  const aborted = () => new ReeveError({ code: 'aborted' }, 'The call was aborted');
  const stopped = stop?.error ?? aborted;
  if (signal?.aborted === true) throw aborted();
  if (stop?.signal.aborted === true) throw stopped();
  const release: (() => void)[] = [];
  try {
    return await new Promise<T>((resolve, reject) => {
      if (signal !== undefined) release.push(onAbort(signal, () => reject(aborted())));
      if (stop !== undefined) release.push(onAbort(stop.signal, () => reject(stopped())));
      if (timeoutMs !== undefined && timeoutMs !== Number.POSITIVE_INFINITY)
        release.push(rejectAfter(timeoutMs, reject));
      start().then(resolve, reject);
    });
  } finally {
    for (const one of release) one();
  }
}

/** Returns a function that cancels the timer. */
function rejectAfter(timeoutMs: number, reject: (error: ReeveError) => void): () => void {
  const expire = () =>
    reject(new ReeveError({ code: 'deadline_exceeded' }, `The call timed out after ${timeoutMs} ms`));
  // Lets a reply that arrived while the event loop was blocked be read first.
  const timer = setTimeout(() => setImmediate(expire), timeoutMs);
  return () => clearTimeout(timer);
}
