import { messageOf, parseRetryAfterMs } from '@reeve/base';
import { DoNotRetry, RetryAfter } from '@reeve/sdk-core/handlers';

/** The fields of the AI SDK's errors, and of the error parts of providers' streams. */
interface ProviderError {
  readonly name?: string;
  readonly message?: string;
  readonly type?: string;
  readonly code?: unknown;
  readonly statusCode?: number;
  readonly isRetryable?: boolean;
  readonly responseHeaders?: Readonly<Record<string, string | undefined>>;
  readonly data?: { readonly error?: { readonly code?: unknown } };
  readonly cause?: ProviderError;
}

/** Errors before any request, which another try would meet again. */
const SETUP_ERRORS =
  /^AI_(LoadAPIKey|LoadSetting|InvalidArgument|InvalidPrompt|NoSuchModel|UnsupportedFunctionality)Error$/;

/** Returns what a step throws for the error of a model call. @param key is held after a 429 */
export function toStepError(thrown: unknown, key: string | undefined): unknown {
  const error = Object(thrown) as ProviderError;
  const { statusCode } = error;
  const message = error.message ?? (typeof thrown === 'object' ? JSON.stringify(thrown) : messageOf(thrown));
  // OpenAI reports an empty account with 429.
  const isOutOfCredit = (error.data?.error?.code ?? error.code) === 'insufficient_quota';
  if (!isOutOfCredit && (statusCode === 429 || error.type === 'rate_limit_error'))
    return new RetryAfter(readDelayMs(error), { key, message, cause: thrown });
  if (isOutOfCredit || isPermanent(error))
    return Object.assign(new DoNotRetry(message, { cause: thrown }), { statusCode });
  return thrown;
}

/** `isRetryable` alone does not decide: it is false for a connection that breaks during a successful response. */
function isPermanent({ name = '', statusCode = 0, isRetryable }: ProviderError): boolean {
  if (SETUP_ERRORS.test(name)) return true;
  return statusCode >= 400 && statusCode < 500 && isRetryable !== true && statusCode !== 408 && statusCode !== 409;
}

function readDelayMs({ responseHeaders, cause }: ProviderError): number | undefined {
  // The gateway wraps the provider's error.
  const headers = responseHeaders ?? cause?.responseHeaders ?? {};
  const ms = Number.parseFloat(headers['retry-after-ms'] ?? '');
  return ms >= 0 ? ms : parseRetryAfterMs(headers['retry-after'] ?? '', Date.now());
}
