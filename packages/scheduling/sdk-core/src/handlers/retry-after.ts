import {
  findDurationAdvice,
  findTimeAdvice,
  isNegativeDuration,
  parseDurationMs,
  parseRetryAfterMs,
  stripZoneAnnotations,
  toTemporalText,
} from '@reeve/base';
import { requireKnownOptions } from '../options/known-options.ts';
import type { TemporalDuration, TemporalTime } from '../options/temporal-types.ts';
import { invalidArgument, quoteValue } from '../submit/argument-checks.ts';

/** Options of `RetryAfter`. */
export interface RetryAfterOptions {
  /**
   * Also holds back all other tasks and steps with this key until the delay is over. It must be one of the `keys` of the
   * task or of the step that throws, such as `'api:acme'`, or the family of one, such as `'api'`.
   */
  readonly key?: string | undefined;
  /** Counts the attempt as a failure, which uses up a retry. The delay then replaces the backoff. */
  readonly useRetry?: boolean | undefined;
  /** The reason, as shown in the task's history. */
  readonly message?: string | undefined;
  /** The underlying error. */
  readonly cause?: unknown;
}

const OPTIONS: readonly string[] = ['key', 'useRetry', 'message', 'cause'] satisfies (keyof RetryAfterOptions)[];

/**
 * Throw this from a handler to run the task again later, without using up a retry. A task can be deferred 1,000 times,
 * each time by at most 24 hours. An at-most-once task fails instead.
 *
 * @example
 * if (response.status === 429) throw new RetryAfter(response.headers.get('retry-after'));
 */
export class RetryAfter extends Error {
  override readonly name = 'RetryAfter';
  /** Identifies the error across copies of this package. */
  readonly code = 'retry_after';
  /** The delay in milliseconds. Undefined if the task's backoff applies. */
  readonly delayMs: number | undefined;
  readonly key: string | undefined;
  readonly useRetry: boolean;

  /**
   * @param delay milliseconds (`30_000`), a duration (`'30s'`), a `Date`, a Temporal duration or time, or the value of a
   * `Retry-After` header: seconds (`'30'`) or an HTTP date. Without one, as when the header is missing, the task's backoff
   * applies.
   */
  constructor(
    delay?: number | string | Date | TemporalDuration | TemporalTime | null,
    options: RetryAfterOptions = {},
  ) {
    const delayMs = toDelayMs(delay);
    checkOptions(options);
    const { key, useRetry = false, message, cause } = options;
    super(message ?? 'The handler asked to run again later', cause === undefined ? {} : { cause });
    this.delayMs = delayMs;
    this.key = key;
    this.useRetry = useRetry;
  }
}

function toDelayMs(delay: unknown): number | undefined {
  if (delay === undefined || delay === null || delay === '') return undefined;
  const ms = parseDelay(delay);
  // A delay computed from a reset time may be slightly negative.
  if (ms !== undefined && !Number.isNaN(ms)) return Math.min(Math.max(0, Math.ceil(ms)), Number.MAX_SAFE_INTEGER);
  const advice =
    findDurationAdvice(delay) ??
    findTimeAdvice(delay) ??
    'Use milliseconds (30000), a duration ("30s"), a Date, or a Retry-After header value ("30" or an HTTP date).';
  throw invalidArgument(`Invalid delay ${quoteValue(delay)} for RetryAfter. ${advice}`);
}

function parseDelay(delay: unknown): number | undefined {
  if (typeof delay === 'number') return delay;
  const text = toTemporalText(delay);
  if (typeof text === 'string') {
    if (text.startsWith('-P') && isNegativeDuration(text)) return 0;
    return parseRetryAfterMs(stripZoneAnnotations(text), Date.now()) ?? parseDurationMs(text);
  }
  // `instanceof` misses a Date from another realm, and one that was created before timers were faked.
  return Object.prototype.toString.call(delay) === '[object Date]' ? (delay as Date).getTime() - Date.now() : undefined;
}

function checkOptions(options: RetryAfterOptions): void {
  requireKnownOptions(options, { of: 'RetryAfter', known: OPTIONS });
  const example = "Example: new RetryAfter('30s', { key: 'api:acme' }).";
  if (options.key !== undefined && typeof options.key !== 'string')
    throw invalidArgument(`The key of RetryAfter must be a string; got ${quoteValue(options.key)}. ${example}`);
}
