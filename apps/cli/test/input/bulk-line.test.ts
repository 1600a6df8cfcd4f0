import { describe, expect, test } from '@jest/globals';
import { parseBulkLine } from '../../src/input/bulk-line.ts';

const place = { source: 'tasks.ndjson', line: 3 };

describe('parseBulkLine()', () => {
  test.each([
    ['{"handler":"resize","payload":{"w":1}}', { handler: 'resize', payload: { w: 1 } }],
    ['{"argv":["ls","-l"],"cwd":"/tmp"}', { argv: ['ls', '-l'], cwd: '/tmp' }],
    ['{"shell":"ls | wc -l"}', { argv: [], shell: 'ls | wc -l' }],
    [
      '{"handler":"h","queue":"q","priority":5,"delay":"10s","timeout":250,"retries":3,"backoff":"1m"}',
      { handler: 'h', queue: 'q', priority: 5, delayMs: 10_000, timeoutMs: 250, retries: 3, backoffMs: 60_000 },
    ],
    ['{"handler":"h","keys":["customer:42"]}', { handler: 'h', keys: ['customer:42'] }],
    ['{"handler":"h","on":{"zone":"a"},"memory":"2G"}', { handler: 'h', on: { zone: 'a' }, memoryMb: 2_048 }],
    ['{"handler":"h","tags":{"customer":"42"}}', { handler: 'h', tags: { customer: '42' } }],
    ['{"handler":"h","memory":512}', { handler: 'h', memoryMb: 512 }],
    ['{"handler":"h","unique":"42"}', { handler: 'h', unique: '42' }],
    [
      '{"handler":"h","unique":{"key":"42","forMs":300000,"scope":"all"}}',
      { handler: 'h', unique: { key: '42', forMs: 300_000, scope: 'all' } },
    ],
    ['{"handler":"h","once":true}', { handler: 'h', repeat: 'once' }],
    ['{"handler":"h","once":false}', { handler: 'h', repeat: 'repeatable' }],
  ])('parses %s', (text, task) => {
    expect(parseBulkLine(text, place)).toEqual(task);
  });

  test.each([
    ['{"handler":', 'line 3 is not JSON'],
    ['[1]', 'line 3 is not a JSON object'],
    ['{"payload":1}', 'line 3 must have "handler", "argv" or "shell"'],
    ['{"handler":"h","quue":"q"}', 'line 3 is invalid: unknown field "quue"; did you mean "queue"?'],
    ['{"handler":7}', 'line 3 is invalid: "handler"'],
    ['{"handler":"h","delay":"soon"}', 'line 3 is invalid: Invalid delay "soon"'],
    ['{"handler":"h","delay":8700000000000000}', 'line 3 is invalid: Invalid delay'],
    ['{"handler":"h","timeout":-1}', 'line 3 is invalid: "timeout"'],
    ['{"handler":"h","unique":7}', 'line 3 is invalid: "unique": must be a key, or an object with one'],
    ['{"handler":"h","unique":{"key":"k","for":"5m"}}', 'line 3 is invalid: "unique": unknown field "for"'],
    ['{"handler":"h","on":{"rack":7}}', 'line 3 is invalid: "on.rack": must be a string; put the value in quotes'],
    ['{"handler":"h","memory":"much"}', 'line 3 is invalid: Invalid memory "much"'],
    ['{"argv":"ls"}', 'line 3 is invalid: "argv"'],
    ['{"handler":"h","payload":12345678901234567890}', 'line 3 holds the number 12345678901234567890'],
  ])('rejects %s with the line number and the reason', (text, message) => {
    expect(() => parseBulkLine(text, place)).toThrow(`tasks.ndjson: ${message}`);
  });
});
