/*
 * Node.js timers for delays of any length. The built-in ones fire immediately for delays over 24.8 days; these wait in
 * several laps. `tools/check-style.ts` rejects any other timers.
 */

import { onAbort } from './signals.ts';

/** The longest delay that a Node.js timer supports. */
const LAP_MS_MAX = 2 ** 31 - 1;

/** Like the global function, for any delay. An infinite delay never fires, and a negative one is 0. Cancel it with `clearTimeout`. */
export function setTimeout(callback: () => void, ms: number): NodeJS.Timeout {
  const { laps, lapMs } = splitDelay(ms);
  let left = laps;
  const timer = globalThis.setTimeout(() => {
    left -= 1;
    if (left > 0) timer.refresh();
    else callback();
  }, lapMs);
  return timer;
}

/** Like the global function, for any interval. Cancel it with `clearInterval`. */
export function setInterval(callback: () => void, ms: number): NodeJS.Timeout {
  const { laps, lapMs } = splitDelay(ms);
  let elapsedLaps = 0;
  return globalThis.setInterval(() => {
    elapsedLaps += 1;
    if (elapsedLaps < laps) return;
    elapsedLaps = 0;
    callback();
  }, lapMs);
}

export interface SleepOptions {
  /** Aborts the sleep, which rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** `false` lets the process exit during the sleep. */
  readonly ref?: boolean;
}

/** Waits for `ms`, which may be any length. */
export function sleep(ms: number, { signal, ref = true }: SleepOptions = {}): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted === true) return reject(signal.reason);
    const timer = setTimeout(() => {
      release?.();
      resolve();
    }, ms);
    if (!ref) timer.unref();
    const wake = () => {
      clearTimeout(timer);
      reject(signal?.reason);
    };
    const release = signal && onAbort(signal, wake);
  });
}

/**
 * Like `AbortSignal.timeout`, for any delay. It does not keep the process alive. Node's own signal never fires once it is
 * garbage, which it is when only `AbortSignal.any` refers to it.
 */
export function timeoutSignal(ms: number): AbortSignal {
  const controller = new AbortController();
  const expire = () => controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'));
  setTimeout(expire, ms).unref();
  return controller.signal;
}

function splitDelay(ms: number): { readonly laps: number; readonly lapMs: number } {
  if (ms === Number.POSITIVE_INFINITY) return { laps: ms, lapMs: LAP_MS_MAX };
  if (!(ms > LAP_MS_MAX)) return { laps: 1, lapMs: Math.max(ms, 0) };
  const laps = Math.ceil(ms / LAP_MS_MAX);
  return { laps, lapMs: Math.ceil(ms / laps) };
}
