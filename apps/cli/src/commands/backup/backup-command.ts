import { duration } from '@reeve/command/input/duration';
import { wholeNumber } from '@reeve/command/input/numbers';
import { withOutputOptions, withSettings } from '@reeve/command/settings';
import type { Command } from 'commander';
import { type Act, examples } from '../action.ts';
import { BACKUPS_KEPT, type RawBackup, type RawRepository } from './options.ts';

const keepCount = wholeNumber({ min: 1, max: 10_000 });
const loadTake = () => import('./take-actions.ts');
const loadRepository = () => import('./repository-actions.ts');

/** `reeve backup`, and the commands that manage backups. */
export function addBackup(program: Command, act: Act): void {
  const command = program
    .command('backup')
    .summary('Back up a running cluster')
    .description(
      'Back up the coordinators, large values, fleet releases and history of all namespaces, while the cluster keeps ' +
        'running. It copies only what earlier backups in the destination lack, and requires the operator role. Exits ' +
        'with 1 if the backup is incomplete.',
    )
    .option('--to <destination>', 'Directory, or s3://BUCKET/PREFIX')
    .option('--no-history', 'Leave out archived tasks and their large values')
    .option(
      '--keep <count>',
      `Then delete all but this many backups (default: all, or ${BACKUPS_KEPT} with --every)`,
      keepCount,
    )
    .option('--every <duration>', 'Keep running, and back up whenever the newest backup is this old', duration);
  withSettings(command)
    .addHelpText(
      'after',
      examples(
        'reeve backup --to /var/backups/reeve',
        "reeve backup --to 's3://bucket/reeve?region=eu-west-1' --every 1h",
        'reeve backup list --from /var/backups/reeve',
      ),
    )
    .action((raw: RawBackup, self: Command) => act(self, async (context) => (await loadTake()).backUp(context, raw)));
  addSubcommands(command, act);
}

function addSubcommands(parent: Command, act: Act): void {
  const add = (name: string, description: string) =>
    withOutputOptions(
      parent
        .command(name)
        .description(description)
        .requiredOption('--from <destination>', 'Directory, or s3://BUCKET/PREFIX'),
    );
  add('list', 'List backups, newest first').action((raw: RawRepository, self: Command) =>
    act(self, async (context) => (await loadRepository()).listBackups(context, raw)),
  );
  add('verify', 'Read a whole backup and check its hashes; exits with 1 if it is damaged or incomplete')
    .option('--backup <id>', 'Backup to verify (default: the newest)')
    .action((raw: RawRepository, self: Command) =>
      act(self, async (context) => (await loadRepository()).verify(context, raw)),
    );
  // The parent command also defines `--keep` and parses it, so it is read with `optsWithGlobals()`.
  add('prune', 'Delete older backups, and the files that no backup uses')
    .option('--keep <count>', 'Number of complete backups to keep', keepCount)
    .action((_raw, self: Command) =>
      act(self, async (context) => (await loadRepository()).prune(context, self.optsWithGlobals())),
    );
  withSettings(
    parent.command('disable').description('Stop expecting scheduled backups, after you have turned them off'),
  ).action((_raw, self: Command) => act(self, async (context) => (await loadTake()).disable(context)));
}
