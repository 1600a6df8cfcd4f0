import { CalendarError } from './calendar-error.ts';

interface Field {
  readonly name: string;
  readonly first: number;
  readonly last: number;
}

const FIELDS: readonly Field[] = [
  { name: 'second', first: 0, last: 59 },
  { name: 'minute', first: 0, last: 59 },
  { name: 'hour', first: 0, last: 23 },
  { name: 'day of the month', first: 1, last: 31 },
  { name: 'month', first: 1, last: 12 },
  { name: 'day of the week', first: 1, last: 7 },
];

const MACROS: Readonly<Record<string, string>> = {
  '@yearly': '0 0 1 1 *',
  '@annually': '0 0 1 1 *',
  '@monthly': '0 0 1 * *',
  '@weekly': '0 0 * * 0',
  '@daily': '0 0 * * *',
  '@midnight': '0 0 * * *',
  '@hourly': '0 * * * *',
  '@minutely': '* * * * *',
  '@secondly': '* * * * * *',
  '@weekdays': '0 0 * * 1-5',
  '@weekends': '0 0 * * 0,6',
};

/** Unsupported syntax within a field, and what to write instead. */
const UNSUPPORTED: readonly (readonly [pattern: RegExp, advice: string])[] = [
  // Word processors insert typographic quotes and dashes.
  [/["'`“”„‘’]/, 'remove the quotes from the expression'],
  [/[–—−]/, 'replace the typographic dash with "-"'],
  [/^H|[,/-]H|H[(/]/i, '"H" is not supported; to spread schedules over time, set spread (spreadMs)'],
  [/L-\d/i, 'offsets from the last day are not supported; use "L" or a list of days'],
  [
    /\dW|LW/i,
    '"W" (nearest weekday) is not supported; list the days, or run on weekdays and check the date in the task',
  ],
  [/#[^#,]*,|,[^#,]*#/, '"#" cannot be part of a list; use two cron expressions'],
  [/[^\dA-Z*?,/#-]/i, 'only digits, names such as MON, and * , - / # L are allowed'],
];
const AWS_ADVICE =
  'For a schedule of AWS, write only its first five fields, with weekdays as names: "30 6 * * MON" for "cron(30 6 ? * 2 *)". For a rate, use an interval (--every)';
const STEP = /^(.*)\/(\d+)$/;
const RANGE = /^([A-Z]+|\d+)-([A-Z]+|\d+)$/;
const WEEKDAYS = ['SUN', 'MON', 'TUE', 'WED', 'THU', 'FRI', 'SAT'];
const MONTHS = ['JAN', 'FEB', 'MAR', 'APR', 'MAY', 'JUN', 'JUL', 'AUG', 'SEP', 'OCT', 'NOV', 'DEC'];

/** Collapses spaces, upper-cases names and expands macros such as `@daily`. */
export function normalise(source: string): string {
  const words = source.trim().split(/\s+/);
  const [first = ''] = words;
  const macro = words.length === 1 && Object.hasOwn(MACROS, first.toLowerCase()) && MACROS[first.toLowerCase()];
  if (macro) return macro;
  return words.map(normaliseField).join(' ');
}

function normaliseField(word: string): string {
  // A step of 1 becomes a plain wildcard, or the two day fields would be alternatives. Sunday may end a range of other days.
  return word
    .toUpperCase()
    .replace(/^\*\/0*1$/, '*')
    .replace(/(?<!\b(?:SUN|0+))-SUN\b/g, '-7');
}

/** Throws a `CalendarError` for input that the parser would silently misread. */
export function checkFields(text: string, source: string): void {
  const refuse = (reason: string): never => {
    throw new CalendarError({ code: 'cron_invalid', text: source, reason });
  };
  if (text.startsWith('@')) refuse(macroAdvice(text));
  if (/^(CRON|RATE|AT)\(/.test(text)) refuse(AWS_ADVICE);
  const words = text === '' ? [] : text.split(' ');
  if (words.length !== 5 && words.length !== 6) {
    refuse(`expected 5 fields such as "30 2 * * *", or 6 with seconds first; got ${words.length}`);
  }
  const fields = FIELDS.slice(-words.length);
  for (const [index, word] of words.entries()) {
    const reason = findFieldProblem(word, fields[index] as Field);
    if (reason !== undefined) refuse(reason);
  }
  const [day = '', , weekday = ''] = words.slice(-3);
  if (isAmbiguous(day, weekday)) {
    refuse(
      'cron daemons disagree on whether both day fields must match or only one. To match either, write a range instead of "*", such as "1-31/2" or "0-6/2"',
    );
  }
}

/** Explains why a valid, normalized expression may have been written with another meaning, if so. */
export function findMisreading(text: string): string | undefined {
  const words = text.split(' ');
  const [day = '', month = '', weekday = ''] = words.slice(-3);
  // AWS requires "?" in one day field. With seconds first, its day fields stand where the hour and the month do.
  if ([...words.slice(0, -3), month].some((word) => word.includes('?')))
    return `"?" is allowed only in the two day fields. ${AWS_ADVICE}`;
  if (day === '?' && /(?<![#/\d])\d/.test(weekday))
    return `day of the week "${weekday}": with "?", 1 is Sunday in Quartz and AWS, but Monday in other tools; write names, such as MON-FRI, FRI#3 or FRIL`;
  if (words.length === 6 && words[0] === '*' && words[1] !== '*')
    return 'the first of six fields is the second, so "*" fires 60 times in each matching minute; write "0" to fire once, or "0-59"';
  return undefined;
}

function macroAdvice(text: string): string {
  if (text.startsWith('@EVERY')) return 'use an interval instead: --every 10m, or everyMs in the SDK';
  if (text === '@REBOOT')
    return '@reboot has no meaning in a cluster; submit a task from the start-up script of the machine instead';
  return `unknown macro; use one of ${Object.keys(MACROS).join(', ')}`;
}

function findFieldProblem(word: string, field: Field): string | undefined {
  const { name, first, last } = field;
  for (const [pattern, advice] of UNSUPPORTED) if (pattern.test(word)) return `${name} "${word}": ${advice}`;
  for (const part of word.split(',')) {
    const [, of = part, step] = STEP.exec(part) ?? [];
    if (step !== undefined && Number(step) > last - first + 1) {
      return `${name} "${part}": the step is larger than the range of the field, so it would fire whenever the field wraps around. Use an interval (--every)`;
    }
    const [, from, to] = RANGE.exec(of) ?? [];
    const [low, high] = [toNumber(from), toNumber(to)];
    if (low === undefined || high === undefined || low <= high) continue;
    const end = high === first ? `${first}` : `${first}-${high}`;
    return `${name} "${of}" runs backwards: write "${low === last ? low : `${low}-${last}`},${end}"`;
  }
  return undefined;
}

/** Converts a number or a name; returns undefined for anything else. */
function toNumber(word: string | undefined): number | undefined {
  if (word === undefined) return undefined;
  if (/^\d+$/.test(word)) return Number(word);
  if (WEEKDAYS.includes(word)) return WEEKDAYS.indexOf(word);
  return MONTHS.includes(word) ? MONTHS.indexOf(word) + 1 : undefined;
}

/** With a stepped wildcard in one day field and days in the other, some daemons require both and others either. */
function isAmbiguous(day: string, weekday: string): boolean {
  const isOpen = (word: string) => word === '*' || word === '?';
  if (isOpen(day) || isOpen(weekday)) return false;
  return day.startsWith('*') || weekday.startsWith('*');
}
