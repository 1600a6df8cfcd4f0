import type { CliCommand } from '../action.ts';

/** `reeve encryption`: creates keys, and counts what each one encrypts. */
export function addEncryption(program: CliCommand): void {
  const encryption = program.command('encryption').description('Create encryption keys, and count their tasks');
  encryption
    .command('add-key')
    .description('Generate a key, and add it to a key file. A new file is readable only by its owner.')
    .argument('<id>', 'Id of the key, such as 2027-01 or tenant-acme')
    .option('--file <file>', 'Key file (default: $REEVE_ENCRYPTION_KEY_FILE)')
    .examples('reeve encryption add-key 2027-01 --file keys.json')
    .load(async () => (await import('./actions.ts')).addKey);
  encryption
    .command('usage')
    .description(
      'Count the tasks and schedules of each key in this namespace. It reads every task, also in history, and needs no key.',
    )
    .examples('reeve encryption usage')
    .load(async () => (await import('./actions.ts')).showUsage);
}
