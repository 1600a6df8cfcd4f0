import { expect, test } from '@jest/globals';
import { Command } from 'commander';
import { type RawFilter, toFilter, withFilter } from '../../src/commands/tasks/filter-options.ts';

function given(...words: readonly string[]) {
  const command = withFilter(new Command()).exitOverride();
  return toFilter(command.parse(words, { from: 'user' }).opts<RawFilter>());
}

test.each([
  [[], undefined],
  [['--roots-only'], { rootsOnly: true }],
  [['--awaiting-signal', '--fairness-key', 'acme'], { awaitingSignal: ['*'], fairnessKey: ['acme'] }],
  [['--awaiting-signal', 'a', '--awaiting-signal', 'b'], { awaitingSignal: ['a', 'b'] }],
  [['--state', 'failed', '-s', 'lost', '--handler', 'resize'], { state: ['failed', 'lost'], handler: ['resize'] }],
  [
    ['--tag', 'customer=42', '--tag', 'customer=a=b', '--tag', 'region=eu'],
    { tag: { customer: ['42', 'a=b'], region: ['eu'] } },
  ],
  [['--tag', 'constructor=1', '--tag', 'constructor=2'], { tag: { constructor: ['1', '2'] } }],
  [['--since', '2026-01-31T08:00:00Z'], { since: Date.UTC(2026, 0, 31, 8) }],
])('toFilter() turns %j into %j', async (words, filter) => {
  expect(await given(...words)).toEqual(filter);
});
