import { CodedError } from '@reeve/base';

export type PoolFacts =
  | { readonly code: 'handlers_unusable'; readonly module?: string }
  | { readonly code: 'check_failed'; readonly handler: string };

/** The handlers cannot be loaded, or the startup check failed. */
export class PoolError extends CodedError<PoolFacts> {}
