import { messageOf } from '@reeve/base';
import { CronExpressionParser } from 'cron-parser';
import { CalendarError } from './calendar-error.ts';
import { checkFields, findMisreading, normalise } from './cron-fields.ts';
import { createMatcher } from './cron-matches.ts';

/** The search for a match stops here. */
const WALL_MAX = Date.UTC(9000, 0);
/** A leap year. A valid expression must fire within the longest gap between leap years from here. */
const PROBE = Date.UTC(2000, 0);
const PARSER_OPTIONS = { tz: 'UTC', currentDate: PROBE };
const FIELD_NAMES = ['second', 'minute', 'hour', 'dayOfMonth', 'month', 'dayOfWeek'] as const;

/** A parsed cron expression. It works on wall-clock times: local times encoded as if they were UTC milliseconds. */
export interface CronExpression {
  /** The normalized text: single spaces and upper-case names. */
  readonly text: string;
  /** Whether it matches all 24 hours. It then follows elapsed time across daylight saving changes. */
  readonly everyHour: boolean;
  /** Whether its minute field begins with `*`. It then fires in both passes of a repeated hour, as in cron. */
  readonly isInterval: boolean;
  /** Why its author may have meant something else. Only a stored schedule may have such an expression. */
  readonly misreading: string | undefined;
  /** Returns the first match after a wall-clock time, if any. */
  readonly after: (wall: number) => number | undefined;
}

/**
 * Parses a cron expression of five fields, or six with seconds first. Throws a `CalendarError` if it is malformed,
 * never fires, or means different things to different cron daemons.
 */
export function parseCron(source: string): CronExpression {
  const text = normalise(source);
  checkFields(text, source);
  try {
    const parsed = CronExpressionParser.parse(mergeLists(text), PARSER_OPTIONS);
    // Throws if no day matches.
    parsed.next();
    const everyHour = parsed.fields.hour.values.length === 24;
    return {
      text,
      everyHour,
      isInterval: text.split(' ').at(-5)?.startsWith('*') === true,
      misreading: findMisreading(text),
      after: createMatcher(parsed.fields, WALL_MAX),
    };
  } catch (error) {
    throw new CalendarError(
      { code: 'cron_invalid', text: source, reason: explainParserError(error) },
      { cause: error },
    );
  }
}

/** Like `parseCron`, for an expression that is not stored yet. It also rejects one that may be in another tool's form. */
export function parseNewCron(source: string): CronExpression {
  const cron = parseCron(source);
  if (cron.misreading === undefined) return cron;
  throw new CalendarError({ code: 'cron_invalid', text: source, reason: cron.misreading });
}

/** Rewrites each list as its distinct values. Cron reads a list as a set, but the parser rejects overlapping parts. */
function mergeLists(text: string): string {
  const words = text.split(' ');
  const wildcards = words.map(() => '*');
  return FIELD_NAMES.slice(-words.length)
    .map((name, at) => {
      const parts = (words[at] as string).split(',');
      if (parts.length === 1 || parts.includes('')) return words[at];
      const values = parts.flatMap((part): readonly (number | string)[] => {
        return CronExpressionParser.parse(wildcards.with(at, part).join(' '), PARSER_OPTIONS).fields[name].values;
      });
      return [...new Set(values.map((value) => (name === 'dayOfWeek' && value === 7 ? 0 : value)))].join();
    })
    .join(' ');
}

/** Rewords the parser's error message. */
function explainParserError(error: unknown): string {
  const message = messageOf(error);
  if (/explicit day of month|loop limit|time span/i.test(message))
    return 'the expression never fires, because no such date exists';
  if (/alias|characters|NaN/.test(message)) return 'only numbers, JAN to DEC, SUN to SAT and * , - / # L are allowed';
  return message.replace(/^Constraint error, (got )?/, '');
}
