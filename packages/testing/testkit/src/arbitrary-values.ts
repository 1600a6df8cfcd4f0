import { inspect } from 'node:util';
import * as fc from 'fast-check';

const date = fc.date({ noInvalidDate: true });
const zoned = fc
  .tuple(fc.bigInt(-(10n ** 19n), 10n ** 19n), fc.constantFrom('UTC', 'Europe/Berlin', 'Asia/Kathmandu', '-03:30'))
  .map(([nanoseconds, zone]) => new Temporal.ZonedDateTime(nanoseconds, zone));
const temporal = zoned.chain((time) =>
  fc.constantFrom<unknown>(
    time,
    time.toInstant(),
    time.toPlainDate(),
    time.toPlainDateTime(),
    time.toPlainTime(),
    time.toPlainDate().toPlainYearMonth(),
    time.toPlainDate().toPlainMonthDay(),
    Temporal.Duration.from({ days: time.day, minutes: time.dayOfYear, nanoseconds: time.nanosecond }),
  ),
);
const key = fc.oneof(fc.string({ maxLength: 3 }), fc.constantFrom('$reeve', 'value', '__proto__', 'toJSON', '1'));

/** Generates the values that Reeve stores, including plain data that looks like a tag. */
export const storableValue: fc.Arbitrary<unknown> = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 4 },
    fc.oneof(
      fc.constantFrom(null, undefined, true, -0, Number.NaN, Number.NEGATIVE_INFINITY, 'Date', 'undefined', '\ud800'),
      fc.string({ unit: 'binary', maxLength: 8 }),
      fc.double(),
      fc.bigInt(),
      date,
      temporal,
      fc.uint8Array({ maxLength: 8 }),
      fc.uint8Array({ maxLength: 8 }).map((bytes) => Buffer.from(bytes)),
    ),
    fc.array(tie('value'), { maxLength: 3 }),
    fc.array(fc.tuple(key, tie('value')), { maxLength: 4 }).map((entries) => Object.fromEntries(entries)),
    fc.array(fc.tuple(tie('value'), tie('value')), { maxLength: 3 }).map((entries) => new Map(entries)),
    fc.array(tie('value'), { maxLength: 3 }).map((items) => new Set(items)),
  ),
})).value;

/** Describes a value with all its types. Unlike a deep comparison, it works across realms and reads Temporal values. */
export function describeExactly(value: unknown): string {
  if (typeof value !== 'object' || value === null) return inspect(value);
  const type = Object.prototype.toString.call(value);
  if (type === '[object Object]') {
    const fields = Object.entries(value).map(([name, field]) => `${inspect(name)}: ${describeExactly(field)}`);
    return `{${fields.sort().join()}}`;
  }
  if (Symbol.iterator in value) return `${value.constructor.name}[${Array.from(value as unknown[], describeExactly)}]`;
  return `${type}${JSON.stringify(value)}`;
}
