import { CodedError } from '@reeve/base';

/** The facts of a rejected cron expression, time zone, interval or date. */
export interface CalendarFacts {
  readonly code: 'cron_invalid' | 'time_zone_unknown' | 'every_invalid' | 'moment_invalid';
  /** The rejected input. */
  readonly text: string;
  /** What is wrong, and how to fix it. */
  readonly reason: string;
}

/** A cron expression, time zone, interval or date is invalid. */
export class CalendarError extends CodedError<CalendarFacts> {
  constructor(facts: CalendarFacts, options?: ErrorOptions) {
    super(facts, `${JSON.stringify(facts.text.slice(0, 200))}: ${facts.reason}`, options);
  }
}
