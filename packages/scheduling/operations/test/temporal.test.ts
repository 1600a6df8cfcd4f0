import { expect, test } from '@jest/globals';
import { RetryAfter } from '@reeve/sdk-core/handlers/retry-after';
import { toFields } from '@reeve/sdk-core/http/submit-tasks';
import type { SubmitOptions } from '@reeve/sdk-core/options/submit-options';
import type { TemporalOptions } from '@reeve/sdk-core/options/temporal-types';
import { toIndexFilter } from '@reeve/sdk-core/results/task-filter';
import { submitThrough } from '@reeve/sdk-core/submit/middleware';
import { buildSpec, type TaskRequest } from '@reeve/sdk-core/submit/task-request';
import { parseTokenOptions } from '@reeve/sdk-core/tokens/token-options';
import { buildSchedule } from '../src/schedules/schedule-request.ts';

const NOW = 1_800_000_000_000;
const AT = NOW + 60_123;
const instant = Temporal.Instant.fromEpochMilliseconds(AT).add({ nanoseconds: 1 });
const zoned = instant.toZonedDateTimeISO('Europe/Berlin');
const duration = (text: string) => Temporal.Duration.from(text);
const toRequest = (options: object) => ({ handler: 'a', ...options }) as TaskRequest;
const specOf = (options: object) => buildSpec(toRequest(options), NOW);
const copy = (value: object) => JSON.parse(JSON.stringify(value));

test.each<[TemporalOptions, SubmitOptions]>([
  [{ delay: duration('P1W2DT3H4M5S') }, { delay: '9d 3h 4m 5s' }],
  [{ delay: duration('-PT5S') }, { delay: 0 }],
  [{ delay: duration('PT0S') }, { delay: 0 }],
  [{ timeout: duration('PT2.007S') }, { timeoutMs: 2_007 }],
  [{ timeout: duration('PT0.000000001S') }, { timeoutMs: 1 }],
  [{ backoff: duration('PT2M') }, { backoff: '2m' }],
  [{ retain: duration('PT1H') }, { retain: '1h' }],
  [{ retain: { failed: duration('P3D') } }, { retain: { failed: '3d' } }],
  [{ debounce: { key: 'k', wait: duration('PT5S') } }, { debounce: { key: 'k', wait: '5s' } }],
  [{ runAt: instant }, { runAt: AT }],
  [{ runAt: zoned }, { runAt: AT }],
  [{ runAt: zoned.withTimeZone('-03:30').withCalendar('hebrew') }, { runAt: AT }],
])('buildSpec() reads %j as %j, also after JSON and from the HTTP client', (given, meant) => {
  for (const options of [given, copy(given), copy(toFields(toRequest(given)))])
    expect(specOf(options)).toEqual(specOf(meant));
});

test.each([
  [{ delay: duration('P1M') }, 'Use days'],
  [{ timeout: duration('P1Y2D') }, 'Use days'],
  [{ runAt: zoned.toPlainDate() }, 'Add a time zone'],
  [{ runAt: zoned.toPlainDateTime() }, 'Add a time zone'],
  [{ runAt: '2030-01-31T09:00[Europe/Berlin]' }, 'with an offset'],
  [{ delay: 'P' }, 'Use a duration'],
  [{ delay: 'P1DT' }, 'Use a duration'],
  [{ delay: instant }, 'Use a duration'],
])('buildSpec() refuses %j with "%s"', (given, advice) => {
  const facts = expect.objectContaining({ code: 'invalid_task', advice: expect.stringContaining(advice) });
  for (const options of [given, copy(given)]) expect(() => specOf(options)).toThrow(expect.objectContaining({ facts }));
});

test('a middleware receives strings instead of Temporal objects', async () => {
  const given = { runAt: zoned, retain: { failed: duration('P3D') }, debounce: { key: 'k', wait: duration('PT5S') } };
  const seen: unknown[] = [];
  await submitThrough([(task, next) => seen.push(task) && next()], toRequest(given), async () => ({}) as never);
  expect(seen).toEqual([{ ...copy(given), handler: 'a', queue: 'default' }]);
});

test('RetryAfter takes a Temporal duration or time', () => {
  expect(new RetryAfter(duration('PT30S')).delayMs).toBe(30_000);
  expect(new RetryAfter(duration('-PT30S')).delayMs).toBe(0);
  const later = Temporal.Now.zonedDateTimeISO('Asia/Tokyo').add({ hours: 10 });
  for (const time of [later, later.toInstant()])
    expect((new RetryAfter(time).delayMs ?? 0) / 3_600_000).toBeCloseTo(10, 0);
  expect(() => new RetryAfter(duration('P1M'))).toThrow('Use days');
  expect(() => new RetryAfter(later.toPlainDateTime() as never)).toThrow('Add a time zone');
});

test('schedules, filters and tokens take Temporal objects', async () => {
  const request = { every: duration('PT10M'), from: zoned, task: { handler: 'a' } };
  for (const given of [request, copy(request)])
    expect(await buildSchedule('s', given)).toMatchObject({ everyMs: 600_000, from: AT });
  await expect(buildSchedule('s', { ...request, from: zoned.toPlainDate() } as never)).rejects.toThrow(
    'Add a time zone',
  );
  const filter = { since: duration('PT1S'), until: zoned };
  expect(toIndexFilter(filter as never, NOW)).toMatchObject({ since: NOW - 1_000, until: AT });
  expect(parseTokenOptions({ expires: duration('PT1M') as never })).toMatchObject({ expiresMs: 60_000 });
});
