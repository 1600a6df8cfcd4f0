/* The options of the methods of a task handle, besides `signal` and `timeoutMs`. */
import type { CallOptions } from '../connection/call.ts';
import type { CancelOptions, RetryOptions, SignalOptions, TokenOptions } from './task-handle.ts';

/** Fails to compile unless `names` has every option. */
function listOwn<Options>(names: Record<Exclude<keyof Options, keyof CallOptions>, 0>) {
  return Object.keys(names) as unknown as readonly (keyof typeof names & string)[];
}

export const CANCEL_OPTIONS = listOwn<CancelOptions>({ by: 0, reason: 0, force: 0, cascade: 0 });
export const RETRY_OPTIONS = listOwn<RetryOptions>({
  by: 0,
  fresh: 0,
  from: 0,
  fromRelease: 0,
  repeatCaught: 0,
  keep: 0,
  force: 0,
  dryRun: 0,
  newTaskId: 0,
});
export const SIGNAL_OPTIONS = listOwn<SignalOptions>({ id: 0, wait: 0, by: 0 });
export const TOKEN_OPTIONS = listOwn<TokenOptions>({ streams: 0, signals: 0, cancel: 0, expires: 0, by: 0 });
