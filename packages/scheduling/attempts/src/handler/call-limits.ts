import { onAbort } from '@reeve/base/signals';
import { setTimeout } from '@reeve/base/timers';
import { ReeveError, requireMilliseconds, requireSignal } from '@reeve/sdk-core/in-handler';

/** The options that end a handler's call early. */
export interface CallLimits {
  readonly signal?: AbortSignal | undefined;
  readonly timeoutMs?: number | undefined;
}

/** Runs `start` with the abort and timeout behaviour of SDK calls. */
export function withCallLimits<T>(start: () => Promise<T>, { signal, timeoutMs }: CallLimits = {}): Promise<T> {
  if (signal === undefined && timeoutMs === undefined) return start();
  return new Promise<T>((resolve, reject) => {
    requireSignal(signal);
    if (timeoutMs !== undefined) requireMilliseconds(timeoutMs, 'timeoutMs');
    if (signal?.aborted === true) throw abortedError();
    const release: (() => void)[] = [];
    const succeed = (value: T) => {
      for (const one of release.splice(0)) one();
      resolve(value);
    };
    const fail = (error: unknown) => {
      for (const one of release.splice(0)) one();
      reject(error);
    };
    if (signal !== undefined) release.push(onAbort(signal, () => fail(abortedError())));
    if (timeoutMs !== undefined && timeoutMs !== Number.POSITIVE_INFINITY) release.push(rejectAfter(timeoutMs, fail));
    start().then(succeed, fail);
  });
}

function abortedError(): ReeveError {
  return new ReeveError({ code: 'aborted' }, 'The call was aborted');
}

/** Returns a function that cancels the timer. */
function rejectAfter(timeoutMs: number, reject: (error: ReeveError) => void): () => void {
  const expire = () =>
    reject(new ReeveError({ code: 'deadline_exceeded' }, `The call timed out after ${timeoutMs} ms`));
  // Lets a reply that arrived while the event loop was blocked be read first.
  const timer = setTimeout(() => setImmediate(expire), timeoutMs);
  return () => clearTimeout(timer);
}
