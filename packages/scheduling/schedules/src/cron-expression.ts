import { CronExpressionParser } from 'cron-parser';
import { CalendarError } from './calendar-error.ts';
import { checkFields, normalise } from './cron-fields.ts';
import { createMatcher } from './cron-matches.ts';

/** The search for a match stops here. */
const WALL_MAX = Date.UTC(9000, 0);
/** A leap year. A valid expression must fire within the longest gap between leap years from here. */
const PROBE = Date.UTC(2000, 0);

/** A parsed cron expression. It works on wall-clock times: local times encoded as if they were UTC milliseconds. */
export interface CronExpression {
  /** The normalized text: single spaces and upper-case names. */
  readonly text: string;
  /** Whether it matches all 24 hours. It then follows elapsed time across daylight saving changes. */
  readonly everyHour: boolean;
  /** Describes a part that is valid but probably unintended. */
  readonly warning?: string;
  /** Returns the first match after a wall-clock time, if any. */
  readonly after: (wall: number) => number | undefined;
}

/**
 * Parses a cron expression of five fields, or six with seconds first. Throws a `CalendarError` if it is malformed,
 * never fires, or means different things to different cron daemons.
 */
export function parseCron(source: string): CronExpression {
  const text = normalise(source);
  const warning = checkFields(text, source);
  try {
    const parsed = CronExpressionParser.parse(text, { tz: 'UTC', currentDate: new Date(PROBE) });
    // Throws if no day matches.
    parsed.next();
    const everyHour = parsed.fields.hour.values.length === 24;
    return {
      text,
      everyHour,
      after: createMatcher(parsed.fields, WALL_MAX),
      ...(warning !== undefined && { warning }),
    };
  } catch (error) {
    throw new CalendarError(
      { code: 'cron_invalid', text: source, reason: explainParserError(error) },
      { cause: error },
    );
  }
}

/** Rewords the parser's error message. */
function explainParserError(error: unknown): string {
  const message = error instanceof Error ? error.message : String(error);
  if (/explicit day of month|loop limit|time span/i.test(message))
    return 'the expression never fires, because no such date exists';
  if (/duplicate values/.test(message))
    return 'a value is listed twice; list each only once (0, 7 and SUN are the same day)';
  if (/alias|characters|NaN/.test(message)) return 'only numbers, JAN to DEC, SUN to SAT and * , - / # L are allowed';
  return message.replace(/^Constraint error, (got )?/, '');
}
