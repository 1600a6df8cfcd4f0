import { CodedError, codeOf, messageOf } from '@reeve/base';
import { ReeveError, type ReeveFacts } from '@reeve/sdk';
import { TokenError } from '../auth/tokens/token-store.ts';
import { type ApiErrorCode, STATUS, TITLES } from './problem-codes.ts';
import type { ProblemDetails } from './schemas/responses.ts';

interface ApiErrorFacts {
  readonly code: ApiErrorCode;
  readonly advice?: string;
  /** Value of the `Retry-After` header, in seconds. */
  readonly retryAfter?: number;
}

/** An error raised by the HTTP layer rather than by the SDK. */
export class ApiError extends CodedError<ApiErrorFacts> {}

export function invalidArgument(message: string, advice?: string): ApiError {
  return new ApiError({ code: 'invalid_argument', ...(advice !== undefined && { advice }) }, message);
}

export function notAllowed(message: string, advice?: string): ApiError {
  return new ApiError({ code: 'not_allowed', ...(advice !== undefined && { advice }) }, message);
}

/** Fastify's own messages for these errors do not name the fix. */
const FASTIFY_DETAILS: Readonly<Record<string, string>> = {
  unsupported_media_type: 'Unsupported Content-Type. Send "Content-Type: application/json".',
};

/** Converts an error to RFC 9457 problem details, keeping the SDK's code and advice. */
export function toProblemDetails(error: unknown): ProblemDetails {
  const isCoded = error instanceof ReeveError || error instanceof ApiError || error instanceof TokenError;
  const code = isCoded ? error.code : mapServerCode(codeOf(error));
  const status = code === 'internal_error' ? 500 : STATUS[code];
  const { advice: ownAdvice } = isCoded && 'advice' in error.facts ? error.facts : {};
  const { detail, advice = ownAdvice } = findOutageTexts(error) ?? {};
  const facts = error instanceof ReeveError ? error.facts : ({} as ReeveFacts);
  const { taskId, index, reason, encryptionKeyId, inPlace, status: final } = facts;
  return {
    type: `/problems/${code}`,
    title: TITLES[status] ?? 'Internal server error',
    status,
    // An unexpected error may contain sensitive data, so only the log has its message.
    detail:
      status === 500
        ? 'Unexpected error. See the log of the console for details.'
        : ((isCoded ? detail : FASTIFY_DETAILS[code]) ?? messageOf(error)),
    code,
    ...(advice !== undefined && { advice }),
    ...(taskId !== undefined && { taskId }),
    ...(index !== undefined && { index }),
    ...(encryptionKeyId !== undefined && { encryptionKeyId }),
    ...(reason !== undefined && { reason }),
    ...(inPlace !== undefined && { inPlace: [...inPlace] }),
    ...(final !== undefined && { outcome: final.outcome }),
  };
}

/** Replaces the SDK's texts that name the coordinators, history or its store, whose addresses are internal. */
export function findOutageTexts(error: unknown): { readonly detail: string; readonly advice?: string } | undefined {
  if (!(error instanceof ReeveError)) return undefined;
  const { code, connect, reason } = error.facts;
  if (code === 'blob_store_unavailable')
    return { detail: 'The blob store is unavailable, or has not finished the transfer.' };
  if (code === 'deadline_exceeded') return { detail: 'The request timed out. A write may still have taken effect.' };
  if (reason === 'auth_failed')
    return { detail: "The coordinators have rejected the console's credentials.", advice: 'Check its --auth.' };
  if (connect === undefined) return undefined;
  return { detail: 'The console cannot reach a coordinator.', advice: 'Check them with "reeve coordinator status".' };
}

/** Returns the value of the `Retry-After` header for an error, in seconds. */
export function findRetryAfter(error: unknown): number | undefined {
  if (error instanceof ApiError) return error.facts.retryAfter;
  const retryAfterMs = error instanceof ReeveError ? error.facts.retryAfterMs : undefined;
  return retryAfterMs === undefined ? undefined : Math.ceil(retryAfterMs / 1000);
}

/** Maps the error codes of Fastify and Node.js to API error codes. */
function mapServerCode(code = ''): ApiErrorCode | 'aborted' | 'internal_error' {
  if (code === 'ECONNRESET') return 'aborted';
  if (code === 'FST_ERR_CTP_BODY_TOO_LARGE') return 'too_large';
  if (code === 'FST_ERR_CTP_INVALID_MEDIA_TYPE') return 'unsupported_media_type';
  if (code === 'FST_ERR_BAD_URL' || code.startsWith('FST_ERR_CTP')) return 'invalid_argument';
  return 'internal_error';
}
