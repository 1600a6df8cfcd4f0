import type { Command } from 'commander';
import { nameArgument } from '../../completion/name-kinds.ts';
import type { Context } from '../../context.ts';
import type { ExitCode } from '../../exit-codes.ts';
import { wholeNumber } from '../../input/numbers.ts';
import { withSettings } from '../../settings.ts';
import { type Act, examples } from '../action.ts';
import { withAuthorship } from '../config/config-access.ts';
import type { RawApply } from './apply-fleets.ts';
import type { RawRollback } from './change-fleets.ts';
import type { RawLogs } from './fleet-logs.ts';

/** `reeve fleet …`: workers on many machines. */
export function addFleets(program: Command, act: Act): void {
  const fleet = program
    .command('fleet')
    .summary('deploy workers to many machines')
    .description('A fleet is a number of equal workers, kept running on the machines on which an agent runs.');
  addApply(fleet, act);
  addLook(fleet, act);
  addChange(fleet, act);
  addLogs(fleet, act);
}

function addApply(fleet: Command, act: Act): void {
  const apply = fleet
    .command('apply')
    .summary('make fleets what a file says')
    .description(
      'Makes fleets what a file says, ships their release, and follows until the new workers are healthy. A release that ' +
        'fails goes back by itself.',
    )
    .argument('<files...>', 'YAML or JSON, - for standard input')
    .option('--dry-run', 'say what would be done, and do nothing')
    .option('--no-wait', 'do not wait for the new workers');
  withSettings(withAuthorship(apply))
    .addHelpText('after', examples('reeve fleet apply images.fleet.yaml', 'reeve fleet apply *.fleet.yaml --dry-run'))
    .action((files: readonly string[], raw: RawApply, self: Command) =>
      act(self, async (context) => (await import('./apply-fleets.ts')).applyFleets(context, files, raw)),
    );
}

function addLook(fleet: Command, act: Act): void {
  withSettings(fleet.command('list').summary('list the fleets').description('Lists the fleets, and how they fare.'))
    .addHelpText('after', examples('reeve fleet list', 'reeve fleet list --json'))
    .action((_raw, self: Command) =>
      act(self, async (context) => (await import('./show-fleets.ts')).listFleets(context)),
    );
  withSettings(
    fleet
      .command('get')
      .summary('show a fleet')
      .description('Shows a fleet: its workers, and its latest revisions.')
      .addArgument(nameArgument('fleet', '<name>', 'the fleet')),
  )
    .addHelpText('after', examples('reeve fleet get images'))
    .action((name: string, _raw, self: Command) =>
      act(self, async (context) => (await import('./show-fleets.ts')).getFleet(context, name)),
    );
}

type Change = (context: Context) => Promise<ExitCode>;

function addChange(fleet: Command, act: Act): void {
  const change = async () => import('./change-fleets.ts');
  const run = (self: Command, work: Change) => act(self, work);
  withSettings(
    withAuthorship(
      fleet
        .command('scale')
        .summary('change how many workers there are')
        .description('Changes how many workers a fleet has; those that are too many end when their tasks have.')
        .addArgument(nameArgument('fleet', '<name>', 'the fleet'))
        .argument('<number>', 'how many; MIN..MAX lets the backlog decide'),
    ),
  )
    .addHelpText('after', examples('reeve fleet scale images 10', 'reeve fleet scale images 2..20'))
    .action((name: string, number: string, raw: RawRollback, self: Command) =>
      run(self, async (context) => (await change()).scaleFleet(context, { name, number, raw })),
    );
  withSettings(
    withAuthorship(
      fleet
        .command('rollback')
        .summary('go back to an earlier revision')
        .description(
          'Makes a fleet what it was in an earlier revision: the last one with other workers, or the one that is named.',
        )
        .addArgument(nameArgument('fleet', '<name>', 'the fleet'))
        .option('--to <revision>', 'the revision', wholeNumber({ min: 1, max: Number.MAX_SAFE_INTEGER })),
    ),
  )
    .addHelpText('after', examples('reeve fleet rollback images', 'reeve fleet rollback images --to 7'))
    .action((name: string, raw: RawRollback, self: Command) =>
      run(self, async (context) => (await change()).rollbackFleet(context, { name, raw })),
    );
  withSettings(
    fleet
      .command('delete')
      .summary('delete fleets')
      .description('Deletes fleets: their workers take nothing new, and end when their tasks have.')
      .addArgument(nameArgument('fleet', '<names...>', 'the fleets')),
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
      .summary('show what the workers of a fleet write')
      .description('Shows the last lines that the workers of a fleet have written, from all machines.')
      .addArgument(nameArgument('fleet', '<name>', 'the fleet'))
      .option('-f, --follow', 'go on with what they write, until Ctrl-C')
      .option('--worker <name>', 'of one worker only')
      .option('-n, --lines <number>', 'how many of each', wholeNumber({ min: 1, max: 10_000 }), 20),
  )
    .addHelpText('after', examples('reeve fleet logs images --follow'))
    .action((name: string, raw: RawLogs, self: Command) =>
      act(self, async (context) => (await import('./fleet-logs.ts')).fleetLogs(context, name, raw)),
    );
}
