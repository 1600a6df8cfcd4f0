import { CodedError } from '@reeve/base';

/** The access control errors. */
export type AccessFacts =
  /** The change would leave no operator. */
  | { readonly code: 'no_operator'; readonly advice: string }
  /** The caller is not an operator, and would lock itself out. */
  | { readonly code: 'not_an_operator'; readonly advice: string }
  /** The coordinators do not support an identity's scheme. */
  | { readonly code: 'scheme_unknown'; readonly advice: string }
  /** Concurrent changes kept conflicting. */
  | { readonly code: 'access_contended' }
  /** This release cannot read the access record. */
  | { readonly code: 'access_unreadable'; readonly issue: string };

/** Roles could not be read, granted or applied. */
export class AccessError extends CodedError<AccessFacts> {}
