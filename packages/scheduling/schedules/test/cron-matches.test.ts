import { expect, test } from '@jest/globals';
import { parseCron } from '@reeve/schedules';
import { CronExpressionParser } from 'cron-parser';
import * as fc from 'fast-check';

/** Values of a field: all, a step, a list or a range. */
function field(min: number, max: number): fc.Arbitrary<string> {
  const value = fc.integer({ min, max });
  return fc.oneof(
    fc.constant('*'),
    fc.integer({ min: 2, max: max - min }).map((step) => `${min}-${max}/${step}`),
    fc.uniqueArray(value, { minLength: 1, maxLength: 4 }).map((values) => values.join()),
    fc.tuple(value, value).map(([a, b]) => `${Math.min(a, b)}-${Math.max(a, b)}`),
  );
}

const days = fc.oneof(field(1, 28), fc.constantFrom('L', '29', '30,L', '31'));
const weekdays = fc.oneof(field(0, 6), fc.constantFrom('5L', '1L,3', '7', '1#5', '0#1', '7#2', '7L'));
const fields = fc.tuple(field(0, 59), field(0, 59), field(0, 23), days, field(1, 12), weekdays);

test('the matcher agrees with the parser library', async () => {
  const wall = fc.integer({ min: Date.UTC(1970, 0), max: Date.UTC(2110, 0) });
  await fc.assert(
    fc.property(fields, wall, (words, from) => {
      const text = words.join(' ');
      let reads: ReturnType<typeof parseCron>;
      try {
        reads = parseCron(text);
      } catch {
        fc.pre(false);
        return;
      }
      const library = CronExpressionParser.parse(text, { tz: 'UTC', currentDate: new Date(from) });
      for (let at = from, count = 0; count < 5; count += 1) {
        const next = reads.after(at) as number;
        expect(new Date(next).toISOString()).toBe(library.next().toDate().toISOString());
        at = next;
      }
    }),
    { numRuns: 2_000 },
  );
});
