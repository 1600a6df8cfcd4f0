import { wholeNumber } from '@reeve/command/input/numbers';
import type { CliCommand } from '../action.ts';
import { withAuthorOptions } from '../config/config-access.ts';
import type { RawRollback } from './change-fleets.ts';

export function addFleets(program: CliCommand): void {
  const fleet = program
    .command('fleet')
    .summary('Deploy and scale fleets of workers')
    .description(
      'Manage fleets. A fleet is a group of identical workers that Reeve keeps running on hosts with an agent.',
    );
  addApply(fleet);
  addReadCommands(fleet);
  addWriteCommands(fleet);
  addLogs(fleet);
}

function addApply(fleet: CliCommand): void {
  fleet
    .command('apply')
    .summary('Create or update fleets from a file')
    .description(
      'Create or update fleets from a file, upload their releases, and wait until the new workers are healthy. ' +
        'A failed release is rolled back automatically. List files to exclude in a .reeveignore file (gitignore ' +
        'syntax) in the release directory.',
    )
    .argument('<files...>', 'YAML or JSON files, or - for standard input')
    .option('--dry-run', 'Show the changes without applying them')
    .option('--skip-check', 'Deploy without the check that roll.checkRelease asks for')
    .option('--no-wait', 'Do not wait for the new workers')
    .with(withAuthorOptions)
    .examples('reeve fleet apply images.fleet.yaml', 'reeve fleet apply *.fleet.yaml --dry-run')
    .load(async () => (await import('./apply-fleets.ts')).applyFleets);
}

function addReadCommands(fleet: CliCommand): void {
  fleet
    .command('list')
    .summary('List fleets')
    .description('List fleets and their health.')
    .examples('reeve fleet list', 'reeve fleet list --json')
    .load(async () => (await import('./show-fleets.ts')).listFleets);
  fleet
    .command('get')
    .summary('Show a fleet')
    .description('Show the workers, kept releases and recent revisions of a fleet.')
    .nameArgument('fleet', '<name>', 'Fleet name')
    .examples('reeve fleet get images')
    .load(async () => (await import('./show-fleets.ts')).getFleet);
}

function addWriteCommands(fleet: CliCommand): void {
  const change = async () => import('./change-fleets.ts');
  fleet
    .command('scale')
    .summary('Change the number of workers')
    .description('Change the number of workers in a fleet. Surplus workers exit after finishing their tasks.')
    .nameArgument('fleet', '<name>', 'Fleet name')
    .argument('<number>', 'Number of workers, or MIN..MAX to autoscale by backlog')
    .with(withAuthorOptions)
    .examples('reeve fleet scale images 10', 'reeve fleet scale images 2..20')
    .run(async (context, name: string, number: string, raw: RawRollback) =>
      (await change()).scaleFleet(context, { name, number, raw }),
    );
  fleet
    .command('rollback')
    .summary('Roll back to an earlier revision')
    .description('Roll a fleet back to an earlier revision, and wait until its workers are healthy.')
    .nameArgument('fleet', '<name>', 'Fleet name')
    .option(
      '--to <revision>',
      'Revision to restore (default: the last one with a different worker configuration, skipping failed ones)',
      wholeNumber({ min: 1, max: Number.MAX_SAFE_INTEGER }),
    )
    .option('--no-wait', 'Do not wait for the new workers')
    .with(withAuthorOptions)
    .examples('reeve fleet rollback images', 'reeve fleet rollback images --to 7')
    .run(async (context, name: string, raw: RawRollback) => (await change()).rollbackFleet(context, { name, raw }));
  fleet
    .command('delete')
    .summary('Delete fleets')
    .description('Delete fleets. Their workers stop taking tasks and exit after finishing the running ones.')
    .nameArgument('fleet', '<names...>', 'Fleet names')
    .examples('reeve fleet delete images')
    .load(async () => (await change()).deleteFleets);
}

function addLogs(fleet: CliCommand): void {
  fleet
    .command('logs')
    .summary('Show the logs of a fleet')
    .description("Show the latest log lines of a fleet's workers on all hosts.")
    .nameArgument('fleet', '<name>', 'Fleet name')
    .option('-f, --follow', 'Stream new log lines')
    .option('--worker <name>', 'Show only this worker')
    .option('-n, --lines <number>', 'Number of lines per worker', wholeNumber({ min: 1, max: 10_000 }), 20)
    .examples('reeve fleet logs images --follow')
    .load(async () => (await import('./fleet-logs.ts')).fleetLogs);
}
