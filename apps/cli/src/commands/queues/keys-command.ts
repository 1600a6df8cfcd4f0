import type { CliCommand } from '../action.ts';
import { concurrencyLimit, withRateOptions } from './rate-options.ts';

/** `reeve keys`: the keys that tasks are submitted with. `reeve token` manages API keys. */
export function addKeys(program: CliCommand): void {
  const keys = program
    .command('keys')
    .summary('Limit tasks by key')
    .description('Manage the limits of task keys, as given to "reeve submit --key". For API keys, see "reeve token".');
  keys
    .command('list')
    .description('List keys and key families that have a limit or are held.')
    .examples('reeve keys list')
    .load(async () => (await import('./keys-actions.ts')).listKeys);
  keys
    .command('set')
    .summary('Set the rate limit and concurrency limit')
    .description(
      'Set the rate limit and the concurrency limit of keys. The limit of a family applies to each of its keys ' +
        'separately, unless a key has a limit of its own.',
    )
    .argument('<keys...>', 'Families such as api, or keys such as api:acme')
    .option('--limit <number>', 'Maximum number of concurrent tasks; "none" removes the limit', concurrencyLimit)
    .with(withRateOptions)
    .examples(
      'reeve keys set api --rate 100/m',
      'reeve keys set llm:acme --rate 90000/m --burst 9000',
      'reeve keys set customer --limit 2',
    )
    .load(async () => (await import('./keys-actions.ts')).setKeys);
  keys
    .command('release')
    .summary('End the hold of keys')
    .description('End the hold that a handler put on keys with RetryAfter. The deferred tasks keep their own delays.')
    .argument('<keys...>', 'Keys such as api:acme, or families such as api')
    .examples('reeve keys release api:acme')
    .load(async () => (await import('./keys-actions.ts')).releaseKeys);
}
