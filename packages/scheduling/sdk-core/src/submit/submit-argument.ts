import type { TemporalOptions } from '../options/temporal-types.ts';
import type { SubmitSignal } from './signal-submitter.ts';
import type { SubmitHandlerOptions } from './task-request.ts';

/** The options of `reeve.submit()`. */
export interface SubmitArgument
  extends Omit<SubmitHandlerOptions, 'fairnessKey' | 'signal' | keyof TemporalOptions>,
    TemporalOptions {
  /**
   * With `unique`, `{ name, payload }` sends that signal to the durable task that holds the key, or else to the new task. An
   * `AbortSignal` aborts the submit; the task may or may not have been stored.
   */
  readonly signal?: AbortSignal | SubmitSignal | undefined;
  /** A tenant, such as `'acme'` or `42`. Tenants share the slots by weight. Child tasks inherit it. */
  readonly fairnessKey?: string | number;
}
