import { describe, expect, test } from '@jest/globals';
import { DELAY_MS_MAX, parsePollBody, RefusedValue } from '../src/remote-workers/poll-body.ts';

const nested = (levels: number) => `${'['.repeat(levels)}${']'.repeat(levels)}`;
const parse = (text: string) => parsePollBody(Buffer.from(text, 'latin1'));

describe('parsePollBody()', () => {
  test.each([
    ['deep nesting', nested(100_000)],
    ['an inexact number', '{"n": 9007199254740993}'],
    ['NaN', '[1, NaN]'],
    ['invalid UTF-8', '"\xff"'],
  ])('refuses only the values with %s', (_, bad) => {
    const good = { result: ['é"},', { save: 1, value: null }] };
    const json = Buffer.from(JSON.stringify(good)).toString('latin1');
    const running = `[{"save" : ${bad}, "note": "result:", "writes": [{"value": ${bad}}, {"value": ${json}}]}]`;
    const finished = `[{"result": ${json}}, {"result": ${bad}}, {"error": {"cause": ${bad}}}]`;
    const refused = expect.any(RefusedValue);
    expect(parse(`{"running": ${running}, "free": 1, "finished": ${finished}}`)).toEqual({
      running: [{ save: refused, note: 'result:', writes: [{ value: refused }, { value: good }] }],
      free: 1,
      finished: [{ result: good }, { result: refused }, { error: { message: expect.stringMatching(/^The error /) } }],
    });
  });

  test.each(['9223372036854775807', '1e300', `1${'0'.repeat(400)}`, `${Number.MAX_SAFE_INTEGER}`])(
    'shortens the delay of row %#',
    (delay) => {
      const finished = [{ tryAfterMs: DELAY_MS_MAX }, { tryAfterMs: 5 }];
      expect(parse(`{"finished":[{"tryAfterMs":${delay}},{"tryAfterMs": 5}]}`)).toEqual({ finished });
    },
  );

  test('does not count the levels of the poll towards those of a value', () => {
    const text = `{"finished":[{"result":${nested(1_000)}}]}`;
    expect(JSON.stringify(parse(text))).toBe(text);
  });

  test.each([
    '{"finished": [{"result": 1, "fence": 9007199254740993}]}',
    '{"finished": [{"result": [1',
    `{"lease": ${nested(2_000)}}`,
  ])('rejects a fault outside the values (%#)', (text) => {
    expect(() => parse(text)).toThrow(expect.objectContaining({ code: 'invalid_argument' }));
  });
});
