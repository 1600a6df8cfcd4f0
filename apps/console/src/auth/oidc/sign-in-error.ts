import { CodedError } from '@reeve/base';

/** The HTTP status of each reason why a sign-in fails. The audit log records the reason. */
export const SIGN_IN_STATUS = {
  foreign_return: 400,
  wrong_state: 400,
  provider_refused: 403,
  invalid_token: 403,
  too_many_groups: 403,
  user_removed: 403,
  not_configured: 404,
  too_many_requests: 429,
  provider_error: 502,
  provider_unreachable: 503,
} as const;

/** A failed sign-in. Its message is shown to the user, and never contains a secret or a token. */
export class SignInError extends CodedError<{ readonly code: keyof typeof SIGN_IN_STATUS }> {}
