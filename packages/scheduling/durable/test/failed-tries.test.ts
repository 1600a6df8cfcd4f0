import { describe, expect, test } from '@jest/globals';
import { copyErrorFields, ERROR_FIELDS_BYTES_MAX } from '@reeve/attempts/attempt/error-fields';
import { measureJson } from '@reeve/base';
import type { JournalEntry } from '@reeve/tasks';
import { addFailedTry, toFailedTry } from '../src/steps/failed-tries.ts';

const errorWith = (fields: object, cause?: unknown) => Object.assign(new Error('refused', { cause }), fields);

describe('copyErrorFields()', () => {
  test('copies the own properties of an error and of its cause', () => {
    const cause = errorWith({ status: 529, headers: new Headers({ 'retry-after': '3' }), body: Buffer.from('é') });
    expect(copyErrorFields(errorWith({ code: 'E1', id: 7n, at: new Date(0), usage: { tokens: 3 } }, cause))).toEqual({
      id: '7',
      at: '1970-01-01T00:00:00.000Z',
      usage: { tokens: 3 },
      cause: { status: 529, headers: { 'retry-after': '3' }, body: 'é' },
    });
  });

  test.each([new Error('plain'), 'text', null, new Proxy({}, { ownKeys: () => JSON.parse('{') })])(
    'returns undefined for a value without readable fields (%#)',
    (thrown) => expect(copyErrorFields(thrown)).toBeUndefined(),
  );

  test('skips cycles, getters and class instances', () => {
    const error = errorWith({
      socket: new (class Socket {
        port = 1;
      })(),
      status: 500,
    });
    Object.defineProperty(error, 'lazy', { enumerable: true, get: () => 'ran' });
    expect(copyErrorFields(Object.assign(error, { self: error }))).toEqual({ status: 500 });
  });

  test.each([
    { config: { data: 'hunter2' } },
    { requestBodyValues: { prompt: 'hunter2' } },
    { headers: { Authorization: 'hunter2', 'x-api-key': 'hunter2', 'set-cookie': ['hunter2'] } },
    { client: { accessToken: 'hunter2', client_secret: 'hunter2', password: 'hunter2' } },
    { url: 'https://example.com/v1?model=a&key=hunter2' },
    { url: new URL('postgres://app:hunter2@db/main') },
    { responseBody: '{"access_token": "hunter2"}' },
    { responseBody: 'Rejected: Bearer hunter2hunter2' },
    { responseBody: 'Incorrect key sk-hunter2hunter2hunter2' },
  ])('leaves out the credential in %j', (fields) => {
    expect(JSON.stringify(copyErrorFields(errorWith({ ...fields, status: 401 })))).not.toContain('hunter2');
  });

  test.each(['x', '€', '😀', '\u0000'])('shares its room between large values of %j', (character) => {
    const large = character.repeat(100_000);
    const fields = copyErrorFields(errorWith({ data: Array(99).fill({ large }), responseBody: large, status: 500 }));
    expect(measureJson(fields)).toBeLessThanOrEqual(ERROR_FIELDS_BYTES_MAX);
    expect(fields).toMatchObject({ status: 500, responseBody: expect.stringContaining(character.repeat(200)) });
  });
});

describe('addFailedTry()', () => {
  function failRepeatedly(name: string, count: number, journal: readonly JournalEntry[] = []): JournalEntry {
    let step: JournalEntry = { name, kind: 'step', state: 'pending', startedAt: 0 };
    for (let attempt = 1; attempt <= count; attempt += 1) {
      const thrown = errorWith({ message: '€'.repeat(900), responseBody: 'x'.repeat(9_000) });
      const latest = toFailedTry(thrown, { attempt, startedAt: 0, finishedAt: 0 });
      step = { ...step, failedTries: addFailedTry(step, latest, journal) };
    }
    return step;
  }

  test('keeps the first and the latest tries, and the fields of both ends', () => {
    const { failedTries = [] } = failRepeatedly('model', 40);
    expect(failedTries.map(({ attempt }) => attempt)).toEqual([1, ...Array.from({ length: 24 }, (_, at) => 17 + at)]);
    expect([failedTries[0]?.fields, failedTries.at(-1)?.fields]).not.toContain(undefined);
    expect(measureJson(failedTries)).toBeLessThanOrEqual(24 * 1024);
  });

  test('keeps a brief error in a journal that has used its room', () => {
    const journal = Array(60).fill(failRepeatedly('earlier', 4));
    const { failedTries = [] } = failRepeatedly('model', 9, journal);
    expect(failedTries.map(({ attempt }) => attempt)).toEqual([1, 9]);
    expect(measureJson(failedTries)).toBeLessThanOrEqual(1024);
  });
});

test('toFailedTry() keeps the beginning of a long stack', () => {
  const stack = 'Error: refused'.padEnd(100_000, '\n    at call (/app/model.js:1:1)');
  const failed = toFailedTry(errorWith({}), { attempt: 1, startedAt: 0, finishedAt: 0, stack });
  expect(failed.stack).toMatch(/^Error: refused\n {4}at call/);
  expect(measureJson(failed)).toBeLessThan(10_000);
});
