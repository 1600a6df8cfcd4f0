import { expect, test } from '@jest/globals';
import { readCrontab, ticksBetween } from '@reeve/schedules';
import * as fc from 'fast-check';

const MINUTE = 60_000;
const DAY = 1_440 * MINUTE;
const WEEKDAYS = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];
const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];

interface Field {
  readonly low: number;
  readonly high: number;
  readonly names?: readonly string[];
}

const FIELDS = [
  { low: 0, high: 59 },
  { low: 0, high: 23 },
  { low: 1, high: 31 },
  { low: 1, high: 12, names: MONTHS },
  { low: 0, high: 7, names: WEEKDAYS },
] as const satisfies readonly Field[];

/** Expands a field as crontab(5) defines it. */
function valuesOf(text: string, { low, high, names = [] }: Field): ReadonlySet<number> {
  const numberOf = (word: string) => (names.includes(word) ? names.indexOf(word) + low : Number(word));
  const values = new Set<number>();
  for (const part of text.split(',')) {
    const [range = '', step = '1'] = part.split('/');
    const [first = low, last = first] = range === '*' ? [low, high] : range.split('-').map(numberOf);
    for (let value = first; value <= last; value += Number(step)) values.add(value);
  }
  return values;
}

/** Models a cron daemon, which tests each minute against the line. */
function daemonOf(text: string): (at: number) => boolean {
  const words = text.split(' ');
  const [minutes, hours, days, months, weekdays] = FIELDS.map((field, at) => valuesOf(words[at] ?? '', field)) as [
    ReadonlySet<number>,
    ReadonlySet<number>,
    ReadonlySet<number>,
    ReadonlySet<number>,
    ReadonlySet<number>,
  ];
  const isEither = !words[2]?.startsWith('*') && !words[4]?.startsWith('*');
  return (at) => {
    const date = new Date(at);
    const isDay = days.has(date.getUTCDate());
    const isWeekday = weekdays.has(date.getUTCDay()) || (date.getUTCDay() === 0 && weekdays.has(7));
    const isDue =
      minutes.has(date.getUTCMinutes()) && hours.has(date.getUTCHours()) && months.has(date.getUTCMonth() + 1);
    return isDue && (isEither ? isDay || isWeekday : isDay && isWeekday);
  };
}

function fieldText({ low, high, names }: Field): fc.Arbitrary<string> {
  const value = fc.integer({ min: low, max: high });
  const word = value.chain((one) => fc.constantFrom(String(one), names?.[one - low] ?? String(one)));
  const range = fc.tuple(value, value).map(([a, b]) => `${Math.min(a, b)}-${Math.max(a, b)}`);
  const stepped = fc.tuple(fc.oneof(fc.constant('*'), range), fc.integer({ min: 1, max: high - low }));
  const part = fc.oneof(
    word,
    range,
    stepped.map((both) => both.join('/')),
  );
  return fc.oneof(
    { weight: 3, arbitrary: fc.constant('*') },
    { weight: 3, arbitrary: part },
    fc.array(part, { minLength: 2, maxLength: 3 }).map((parts) => parts.join(',')),
  );
}

test('an imported crontab entry fires at the same times as in a cron daemon', async () => {
  let accepted = 0;
  const expression = fc.tuple(...FIELDS.map(fieldText)).map((fields) => fields.join(' '));
  await fc.assert(
    fc.property(expression, fc.integer({ min: 0, max: 1_000 }), (cron, day) => {
      const from = Date.UTC(2026, 0) + day * DAY;
      const minutes = Array.from({ length: DAY / MINUTE }, (_, at) => from + at * MINUTE);
      const [schedule] = readCrontab(`${cron} ls`, { timeZone: 'UTC' }).schedules;
      if (schedule === undefined) return;
      const ticks = ticksBetween({ cron: schedule.cron, from, until: from + DAY }).map(Number);
      expect(ticks).toEqual(minutes.filter(daemonOf(cron)));
      accepted += 1;
    }),
    { numRuns: 400 },
  );
  expect(accepted).toBeGreaterThan(300);
});
