import { duration } from '@reeve/command/input/duration';
import { wholeNumber } from '@reeve/command/input/numbers';
import { withOutputOptions } from '@reeve/command/settings';
import type { CliCommand } from '../action.ts';
import { BACKUPS_KEPT } from './options.ts';

const keepCount = wholeNumber({ min: 1, max: 10_000 });
const loadTake = () => import('./take-actions.ts');
const loadRepository = () => import('./repository-actions.ts');

/** `reeve backup`, and the commands that manage backups. */
export function addBackup(program: CliCommand): void {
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
    .option('--every <duration>', 'Keep running, and back up whenever the newest backup is this old', duration)
    .examples(
      'reeve backup --to /var/backups/reeve',
      "reeve backup --to 's3://bucket/reeve?region=eu-west-1' --every 1h",
      'reeve backup list --from /var/backups/reeve',
    )
    .load(async () => (await loadTake()).backUp);
  addSubcommands(command);
}

function addSubcommands(parent: CliCommand): void {
  const add = (name: string, description: string) =>
    parent
      .command(name)
      .description(description)
      .requiredOption('--from <destination>', 'Directory, or s3://BUCKET/PREFIX')
      .globals(withOutputOptions);
  add('list', 'List backups, newest first').load(async () => (await loadRepository()).listBackups);
  add('verify', 'Read a whole backup and check its hashes; exits with 1 if it is damaged or incomplete')
    .option('--backup <id>', 'Backup to verify (default: the newest)')
    .load(async () => (await loadRepository()).verify);
  // The parent command also defines `--keep` and parses it, so it is read with `optsWithGlobals()`.
  add('prune', 'Delete older backups, and the files that no backup uses')
    .option('--keep <count>', 'Number of complete backups to keep', keepCount)
    .run(async (context, _raw, self: CliCommand) => (await loadRepository()).prune(context, self.optsWithGlobals()));
  parent
    .command('disable')
    .description('Stop expecting scheduled backups, after you have turned them off')
    .load(async () => (await loadTake()).disable);
}
