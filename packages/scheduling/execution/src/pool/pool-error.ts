import { CodedError } from '@reeve/base';

/** Facts of a pool that cannot start, or not do what it is for. */
export type PoolFacts =
  | { readonly code: 'handlers_unusable'; readonly module: string }
  | { readonly code: 'check_failed'; readonly handler: string };

/** The handlers cannot be used; the message names the file or the handler, and the reason. */
export class PoolError extends CodedError<PoolFacts> {}
