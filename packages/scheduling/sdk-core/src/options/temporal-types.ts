// Structural types, so that the published declarations compile without TypeScript's Temporal library.
import type { Outcome } from '@reeve/tasks';
import type { DebounceOptions, Duration, SubmitOptions } from './submit-options.ts';

/** A `Temporal.Duration` without months or years. A day is 24 hours. */
export interface TemporalDuration {
  readonly [Symbol.toStringTag]: 'Temporal.Duration';
}

/** A `Temporal.Instant` or a `Temporal.ZonedDateTime`. */
export interface TemporalTime {
  readonly [Symbol.toStringTag]: 'Temporal.Instant' | 'Temporal.ZonedDateTime';
}

/** A duration as an argument. `Duration` itself cannot be widened, because applications read it as `number | string`. */
export type DurationArgument = Duration | TemporalDuration;

/** The task options that also take a Temporal object. */
export interface TemporalOptions {
  /** The earliest start: a `Date`, a Temporal time, milliseconds since the epoch, or ISO 8601 with an offset. */
  readonly runAt?: NonNullable<SubmitOptions['runAt']> | TemporalTime;
  /** The time before the task can start. Default: none. */
  readonly delay?: DurationArgument;
  /** The timeout of each attempt. Default: none. */
  readonly timeout?: DurationArgument;
  /** The task ends as `expired` unless it starts within this time after it is due. Default: no limit. */
  readonly startWithin?: DurationArgument;
  /** The task is cancelled unless it finishes within this time after it is due, including all waits and retries. */
  readonly deadline?: DurationArgument;
  /** The delay before the first retry; it doubles with each retry. Default: 1 second. */
  readonly backoff?: DurationArgument;
  /** The maximum delay between retries. Default: 1 minute, or `backoff` if that is longer. */
  readonly backoffMax?: DurationArgument;
  /** How long to keep the task after it finishes: one duration, or one per outcome. It only shortens the retention. */
  readonly retain?: DurationArgument | { readonly [Name in Outcome]?: DurationArgument };
  /** Collapses submits in quick succession into one run with the last payload. */
  readonly debounce?: {
    readonly [Name in keyof DebounceOptions]: Name extends 'key' ? string : DurationArgument;
  };
}
