import { withSettings } from '@reeve/command/settings';
import type { Command } from 'commander';
import { type Act, examples } from '../action.ts';
import type { RawKeySet } from './keys-actions.ts';
import { concurrencyLimit, withRateOptions } from './rate-options.ts';

/** `reeve keys`: the keys that tasks are submitted with. `reeve token` manages API keys. */
export function addKeys(program: Command, act: Act): void {
  const keys = program
    .command('keys')
    .summary('Limit tasks by key')
    .description('Manage the limits of task keys, as given to "reeve submit --key". For API keys, see "reeve token".');
  withSettings(keys.command('list').description('List keys and key families that have a limit or are held.'))
    .addHelpText('after', examples('reeve keys list'))
    .action((_raw, self: Command) =>
      act(self, async (context) => (await import('./keys-actions.ts')).listKeys(context)),
    );
  const set = keys
    .command('set')
    .summary('Set the rate limit and concurrency limit')
    .description(
      'Set the rate limit and the concurrency limit of keys. The limit of a family applies to each of its keys ' +
        'separately, unless a key has a limit of its own.',
    )
    .argument('<keys...>', 'Families such as api, or keys such as api:acme')
    .option('--limit <number>', 'Maximum number of concurrent tasks; "none" removes the limit', concurrencyLimit);
  withSettings(withRateOptions(set))
    .addHelpText(
      'after',
      examples(
        'reeve keys set api --rate 100/m',
        'reeve keys set llm:acme --rate 90000/m --burst 9000',
        'reeve keys set customer --limit 2',
      ),
    )
    .action((names: readonly string[], raw: RawKeySet, self: Command) =>
      act(self, async (context) => (await import('./keys-actions.ts')).setKeys(context, names, raw)),
    );
  const release = keys
    .command('release')
    .summary('End the hold of keys')
    .description('End the hold that a handler put on keys with RetryAfter. The deferred tasks keep their own delays.')
    .argument('<keys...>', 'Keys such as api:acme, or families such as api');
  withSettings(release)
    .addHelpText('after', examples('reeve keys release api:acme'))
    .action((names: readonly string[], _raw, self: Command) =>
      act(self, async (context) => (await import('./keys-actions.ts')).releaseKeys(context, names)),
    );
}
