import { withSettings } from '@reeve/command/settings';
import type { Command } from 'commander';
import { type Act, examples } from '../action.ts';

/** `reeve encryption`: creates keys, and counts what each one encrypts. */
export function addEncryption(program: Command, act: Act): void {
  const encryption = program.command('encryption').description('Create encryption keys, and count their tasks');
  const add = encryption
    .command('add-key')
    .description('Generate a key, and add it to a key file. A new file is readable only by its owner.')
    .argument('<id>', 'Id of the key, such as 2027-01 or tenant-acme')
    .option('--file <file>', 'Key file (default: $REEVE_ENCRYPTION_KEY_FILE)');
  withSettings(add)
    .addHelpText('after', examples('reeve encryption add-key 2027-01 --file keys.json'))
    .action((keyId: string, raw: { readonly file?: string }, self: Command) =>
      act(self, async (context) => (await import('./actions.ts')).addKey(context, keyId, raw)),
    );
  const usage = encryption
    .command('usage')
    .description(
      'Count the tasks and schedules of each key in this namespace. It reads every task, also in history, and needs no key.',
    );
  withSettings(usage)
    .addHelpText('after', examples('reeve encryption usage'))
    .action((_: unknown, self: Command) =>
      act(self, async (context) => (await import('./actions.ts')).showUsage(context)),
    );
}
