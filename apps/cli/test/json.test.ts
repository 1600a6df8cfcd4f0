import { Readable } from 'node:stream';
import { describe, expect, test } from '@jest/globals';
import { readJson } from '@reeve/base';
import * as fc from 'fast-check';
import { parseAssignments } from '../src/commands/config/assignments.ts';

describe('readJson()', () => {
  test.each([
    ['{"price": 12.50}', { price: 12.5 }],
    ['[1e3, 0, -0.0, 1.0E-2, 9007199254740992, 1000000000000000000000000]', [1000, 0, -0, 0.01, 2 ** 53, 1e24]],
    ['0.10000000000000001', 0.1],
    ['0.1000000000000000055511151231257827', 0.1],
    ['"12345678901234567890 \\" 1e999"', '12345678901234567890 " 1e999'],
    ['{"1e999\\\\": [1]}', { '1e999\\': [1] }],
  ])('accepts %s', (json, value) => expect(readJson(json)).toEqual({ value }));

  test.each([
    ['{"id": 12345678901234567890}', 'holds the number 12345678901234567890, which would become 12345678901234567000'],
    ['["\\"", 9007199254740993]', 'holds the number 9007199254740993'],
    ['1234567890.12345678901', 'holds the number 1234567890.12345678901'],
    ['{"id":"7e5","n":\n\t1.5E999}', 'holds the number 1.5E999'],
    ['[0,9007199254740993]', 'holds the number 9007199254740993'],
    ['[-1e999]', 'holds the number -1e999'],
    ['1e-999', 'holds the number 1e-999'],
    ['{1}', 'is not JSON'],
    [`${'['.repeat(1_001)}${']'.repeat(1_001)}`, 'is nested more than 1000 levels deep'],
  ])('rejects %.40s: %s', (json, problem) => {
    expect(readJson(json)).toMatchObject({ problem: expect.stringContaining(problem) });
  });

  test('accepts any output of JSON.stringify()', async () => {
    await fc.assert(
      fc.property(fc.jsonValue(), (value) => {
        const json = JSON.stringify(value);
        expect(readJson(json)).toEqual({ value: JSON.parse(json) });
      }),
      { numRuns: 500 },
    );
  });
});

describe('config set', () => {
  const parse = async (text: string, form: 'json' | 'text' = 'json') =>
    (await parseAssignments([`build/tag=${text}`], { form, stdin: Readable.from([]) }))['build/tag'];

  test.each([
    ['5', 5],
    ['-1.5', -1.5],
    ['true', true],
    ['{"a": 1.10}', { a: 1.1 }],
    ['v1.10', 'v1.10'],
    ['1.10.2', '1.10.2'],
    ['007', '007'],
    ['"1.10"', '1.10'],
  ])('parses %s as %j', async (text, value) => expect(await parse(text)).toEqual(value));

  test.each(['1.10', '6063e25', '12345678901234567890', '5.0', '-0', '1e3', '{"id": 12345678901234567890}'])(
    'rejects %s, which would not round-trip, unless --text is set',
    async (text) => {
      await expect(parse(text)).rejects.toMatchObject({
        code: 'usage',
        message: expect.stringMatching(/build\/tag/),
      });
      expect(await parse(text, 'text')).toBe(text);
    },
  );

  test('can use standard input for two keys', async () => {
    const stdin = Readable.from([Buffer.from('{"max": 5}')]);
    expect(await parseAssignments(['a=-', 'b=-'], { form: 'json', stdin })).toEqual({ a: { max: 5 }, b: { max: 5 } });
  });
});
