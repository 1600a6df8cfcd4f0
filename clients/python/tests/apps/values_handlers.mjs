// The TypeScript end of test_values_cluster.py.
import assert from 'node:assert/strict';

/** Describes what has arrived without Reeve's own text forms. */
function describe(value) {
  if (typeof value === 'bigint') return ['bigint', String(value)];
  if (typeof value === 'number') return ['number', toBits(value)];
  if (value === null || typeof value !== 'object') return value;
  if (Array.isArray(value)) return ['Array', value.map(describe)];
  const { name } = Object.getPrototypeOf(value).constructor;
  const epoch = (plain) => String(plain.toZonedDateTime('UTC').epochNanoseconds);
  const details = {
    Object: () => Object.entries(value).map(([key, member]) => [key, describe(member)]),
    Map: () => [...value].map((entry) => entry.map(describe)),
    Set: () => value.size,
    Uint8Array: () => [...value],
    Date: () => String(BigInt(value.getTime()) * 1_000_000n),
    Instant: () => String(value.epochNanoseconds),
    ZonedDateTime: () => `${value.epochNanoseconds} ${value.timeZoneId}`,
    PlainDateTime: () => epoch(value),
    PlainDate: () => epoch(value),
    PlainTime: () => epoch(Temporal.PlainDate.from('1970-01-01').toPlainDateTime(value)),
    Duration: () => [value.days, value.hours, value.minutes, value.seconds, value.milliseconds, value.microseconds],
  };
  return [name, details[name]()];
}

function toBits(number) {
  return Number.isNaN(number) ? 'NaN' : Buffer.from(Float64Array.of(number).buffer).toString('hex');
}

/** Returns values of the types that both languages have. */
function generate(seed, count) {
  let state = seed;
  const below = (limit) => {
    state = (state * 48_271) % 2_147_483_647;
    return state % limit;
  };
  const pick = (choices) => choices[below(choices.length)];
  const several = (make) => Array.from({ length: below(4) }, make);
  const instant = () => Temporal.Instant.fromEpochNanoseconds(BigInt(below(2e9)) * 10n ** 9n + 123_456_000n);
  const zoned = () => instant().toZonedDateTimeISO(pick(['Europe/Berlin', 'Asia/Kathmandu', '-03:30', 'UTC']));
  const scalars = [
    () => pick([null, true, 'text', '\ud800', 0, -0, 2.5, 1e20, Number.NaN, Number.NEGATIVE_INFINITY]),
    () => BigInt(below(1000) + 1) * 2n ** 53n,
    () => new Date(below(2e9) * 999),
    () => Uint8Array.from(several(() => below(256))),
    instant,
    zoned,
    () => zoned().toPlainDateTime(),
    () => zoned().toPlainDate(),
    () => zoned().toPlainTime(),
    () => Temporal.Duration.from({ days: below(400), minutes: below(60), microseconds: below(1000) }),
  ];
  const make = (depth) => {
    const member = () => make(depth - 1);
    const containers = [
      () => several(member),
      () => Object.fromEntries(several(() => [pick(['a', 'b', '2', '10', '$reeve']), member()])),
      () => new Map([[below(9), member()], ...several(() => [pick([11, 'a', null]), member()])]),
      () => new Set(several(() => pick([1, 'a', 2n ** 60n]))),
    ];
    return pick(depth > 0 && below(4) > 0 ? containers : scalars)();
  };
  return Array.from({ length: count }, () => make(3));
}

export default {
  inspect: (values) => ({ values, seen: values.map(describe) }),
  send: async ({ seed, count, queue }, context) => {
    const values = generate(seed, count);
    const echoed = await (await context.submit('echo', values, { queue })).result();
    assert.deepEqual(echoed.map(describe), values.map(describe));
    assert.deepEqual(echoed, values);
    return echoed.length;
  },
};
