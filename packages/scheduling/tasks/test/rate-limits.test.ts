import { expect, test } from '@jest/globals';
import { findIgnoredSettings, formatRate, parseRate, parseRateLimits, type Rate, toRateSetting } from '@reeve/tasks';

test.each([
  ['10/s', '10/s', 10],
  [' 10 per second ', '10/s', 10],
  ['100 / Min', '100/m', 1],
  ['90000/m', '90000/m', 1_500],
  ['5/30s', '5/30s', 1],
  ['5/15 minutes', '5/15m', 1],
  ['7/1h30m', '7/90m', 1],
  ['1/100ms', '1/100ms', 1],
  ['0.5/s', '1/2s', 1],
  ['2.5/s', '2.5/s', 2],
  ['1,000/h', '1000/h', 1],
  ['1.125/s', '1.125/s', 1],
  ['7 per 1h 30min', '7/90m', 1],
  ['1000/24h', '1000/d', 1],
])('parseRate(%j) is %s with a burst of %i', (text, formatted, burst) => {
  const rate = parseRate(text) as Rate;
  expect([formatRate(rate), rate.burst, parseRate(formatted)]).toEqual([formatted, burst, rate]);
});

test.each([
  '',
  '10',
  '/s',
  '-1/s',
  '0/s',
  '1/0s',
  '1/2d',
  '0.5/d',
  '10/M',
  '10/month',
  '1,5/s',
  '0,500/s',
  '10.000/d',
  '1.500/h',
  '1e3/s',
  '10/s/s',
  '9999999999/s',
])('parseRate(%j) returns advice', (text) => expect(parseRate(text)).toEqual(expect.any(String)));

test('parseRateLimits() decodes names, and skips only the invalid entries', () => {
  const rate = { limit: 5, periodMs: 1_000 };
  const value = toRateSetting({ kind: 'key', name: 'api:a/b é' }).split('/').at(-1) as string;
  const limits = parseRateLimits({
    EUR: 1.1,
    queues: { mail: rate, broken: { ...rate, limit: 0 }, text: '5/s' },
    keys: { api: { ...rate, burst: 2, of: { [value]: rate } } },
  });
  const full = { ...rate, burst: 5 };
  expect([[...limits.queue], [...limits.key]]).toEqual([
    [['mail', full]],
    [
      ['api', { ...rate, burst: 2 }],
      ['api:a/b é', full],
    ],
  ]);
});

test.each<[string, unknown, string[]]>([
  [
    'limits',
    { api: { atOnce: 2, perSecond: 5, of: { a: { atOnce: 1, max: 2 }, b: 3 } } },
    ['api/perSecond', 'api/of/a/max', 'api/of/b'],
  ],
  ['limits', { max: 3, serial: { atOnce: 2 } }, ['max', 'serial/atOnce']],
  [
    'rates',
    { queues: { a: '10/s', b: { limit: 5 }, c: { limit: 5, periodMs: 9, per: 1 } }, queue: { d: 1 } },
    ['queues/a', 'queues/b/limit', 'queues/c/per', 'queue/d'],
  ],
  [
    'pauses',
    { mail: true, images: { since: 1, until: 2 }, other: { reason: 'x' } },
    ['mail', 'images/until', 'other/reason'],
  ],
  ['handler-pauses', { resize: 'yes', crop: { since: 1, by: 'ada' } }, ['resize']],
  ['late', { mail: '30s', images: 30_000, other: { ms: 1 } }, ['mail', 'other/ms']],
  ['weights', { acme: 3, zero: 0, text: '3' }, ['zero', 'text']],
  ['billing', { max: 3 }, []],
])('findIgnoredSettings() finds the keys without effect in %s (%#)', (tree, document, keys) => {
  expect(findIgnoredSettings(tree, document).map(({ key }) => key)).toEqual(keys.map((key) => `${tree}/${key}`));
});
