import type { Context } from '@reeve/command/context';
import type { ExitCode } from '@reeve/command/exit-codes';
import { wholeNumber } from '@reeve/command/input/numbers';
import { nameArgument } from '@reeve/command/name-kinds';
import { withSettings } from '@reeve/command/settings';
import type { Command } from 'commander';
import { type Act, examples } from '../action.ts';
import { withAuthorOptions } from '../config/config-access.ts';
import type { RawApply } from './apply-fleets.ts';
import type { RawRollback } from './change-fleets.ts';
import type { RawLogs } from './fleet-logs.ts';

export function addFleets(program: Command, act: Act): void {
  const fleet = program
    .command('fleet')
    .summary('Deploy and scale fleets of workers')
    .description(
      'Manage fleets. A fleet is a group of identical workers that Reeve keeps running on hosts with an agent.',
    );
  addApply(fleet, act);
  addReadCommands(fleet, act);
  addWriteCommands(fleet, act);
  addLogs(fleet, act);
}

function addApply(fleet: Command, act: Act): void {
  const apply = fleet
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
    .option('--no-wait', 'Do not wait for the new workers');
  withSettings(withAuthorOptions(apply))
    .addHelpText('after', examples('reeve fleet apply images.fleet.yaml', 'reeve fleet apply *.fleet.yaml --dry-run'))
    .action((files: readonly string[], raw: RawApply, self: Command) =>
      act(self, async (context) => (await import('./apply-fleets.ts')).applyFleets(context, files, raw)),
    );
}

function addReadCommands(fleet: Command, act: Act): void {
  withSettings(fleet.command('list').summary('List fleets').description('List fleets and their health.'))
    .addHelpText('after', examples('reeve fleet list', 'reeve fleet list --json'))
    .action((_raw, self: Command) =>
      act(self, async (context) => (await import('./show-fleets.ts')).listFleets(context)),
    );
  withSettings(
    fleet
      .command('get')
      .summary('Show a fleet')
      .description('Show the workers, kept releases and recent revisions of a fleet.')
      .addArgument(nameArgument('fleet', '<name>', 'Fleet name')),
  )
    .addHelpText('after', examples('reeve fleet get images'))
    .action((name: string, _raw, self: Command) =>
      act(self, async (context) => (await import('./show-fleets.ts')).getFleet(context, name)),
    );
}

type Change = (context: Context) => Promise<ExitCode>;

function addWriteCommands(fleet: Command, act: Act): void {
  const change = async () => import('./change-fleets.ts');
  const run = (self: Command, work: Change) => act(self, work);
  withSettings(
    withAuthorOptions(
      fleet
        .command('scale')
        .summary('Change the number of workers')
        .description('Change the number of workers in a fleet. Surplus workers exit after finishing their tasks.')
        .addArgument(nameArgument('fleet', '<name>', 'Fleet name'))
        .argument('<number>', 'Number of workers, or MIN..MAX to autoscale by backlog'),
    ),
  )
    .addHelpText('after', examples('reeve fleet scale images 10', 'reeve fleet scale images 2..20'))
    .action((name: string, number: string, raw: RawRollback, self: Command) =>
      run(self, async (context) => (await change()).scaleFleet(context, { name, number, raw })),
    );
  withSettings(
    withAuthorOptions(
      fleet
        .command('rollback')
        .summary('Roll back to an earlier revision')
        .description('Roll a fleet back to an earlier revision, and wait until its workers are healthy.')
        .addArgument(nameArgument('fleet', '<name>', 'Fleet name'))
        .option(
          '--to <revision>',
          'Revision to restore (default: the last one with a different worker configuration, skipping failed ones)',
          wholeNumber({ min: 1, max: Number.MAX_SAFE_INTEGER }),
        )
        .option('--no-wait', 'Do not wait for the new workers'),
    ),
  )
    .addHelpText('after', examples('reeve fleet rollback images', 'reeve fleet rollback images --to 7'))
    .action((name: string, raw: RawRollback, self: Command) =>
      run(self, async (context) => (await change()).rollbackFleet(context, { name, raw })),
    );
  withSettings(
    fleet
      .command('delete')
      .summary('Delete fleets')
      .description('Delete fleets. Their workers stop taking tasks and exit after finishing the running ones.')
      .addArgument(nameArgument('fleet', '<names...>', 'Fleet names')),
  )
    .addHelpText('after', examples('reeve fleet delete images'))
    .action((names: readonly string[], _raw, self: Command) =>
      run(self, async (context) => (await change()).deleteFleets(context, names)),
    );
}

function addLogs(fleet: Command, act: Act): void {
  withSettings(
    fleet
      .command('logs')
      .summary('Show the logs of a fleet')
      .description("Show the latest log lines of a fleet's workers on all hosts.")
      .addArgument(nameArgument('fleet', '<name>', 'Fleet name'))
      .option('-f, --follow', 'Stream new log lines')
      .option('--worker <name>', 'Show only this worker')
      .option('-n, --lines <number>', 'Number of lines per worker', wholeNumber({ min: 1, max: 10_000 }), 20),
  )
    .addHelpText('after', examples('reeve fleet logs images --follow'))
    .action((name: string, raw: RawLogs, self: Command) =>
      act(self, async (context) => (await import('./fleet-logs.ts')).fleetLogs(context, name, raw)),
    );
}
