import { duration } from '@reeve/command/input/duration';
import { wholeNumber } from '@reeve/command/input/numbers';
import { nameArgument, nameOption } from '@reeve/command/name-kinds';
import { withSettings } from '@reeve/command/settings';
import { type Command, Option } from 'commander';
import { type Act, examples } from '../action.ts';
import { withTaskOptions } from '../submit/task-options.ts';
import { withWork } from '../submit/work-options.ts';
import type { RawBackfill, RawDelete, RawPause, RawResume, RawRun } from './actions.ts';
import type { RawApply } from './apply-schedules.ts';
import type { RawImportCrontab } from './import-crontab.ts';
import type { RawPutSchedule } from './put-schedule.ts';

const TIME = "such as 2026-12-31T23:00; in the schedule's time zone unless it has an offset";
const positive = wholeNumber({ min: 1, max: Number.MAX_SAFE_INTEGER });

/** Adds `reeve schedules`. `line` holds the arguments after "--". */
export function addSchedules(program: Command, act: Act, line?: readonly string[]): void {
  const schedules = program
    .command('schedules')
    .summary('Run tasks on a cron or interval schedule')
    .description('Manage schedules. A schedule submits one task per run, even across failovers.');
  addPut(schedules, act, line);
  addApply(schedules, act);
  addImport(schedules, act);
  addList(schedules, act);
  addGet(schedules, act);
  addNext(schedules, act);
  addRun(schedules, act);
  addBackfill(schedules, act);
  addPause(schedules, act);
  addResume(schedules, act);
  addDelete(schedules, act);
}

function addPut(schedules: Command, act: Act, command: readonly string[] | undefined): void {
  const put = schedules
    .command('put')
    .summary('Create or update a schedule')
    .description('Create or update a schedule, and print its next runs. Repeating the command changes nothing.')
    .usage('[options] NAME HANDLER | NAME [options] -- COMMAND [ARG…]')
    .argument('<name>', 'Schedule name: letters, digits, ".", "_" and "-"')
    .addArgument(nameArgument('handler', '[handler...]', 'Handler to run'))
    .option('--workflow <file>', 'Workflow file to run instead of a handler')
    .option('--input <json>', 'Workflow input: JSON or @FILE')
    .option('--cron <expression>', "Cron expression, such as '30 2 * * *' or @daily (can be repeated)", addText)
    .option('--every <duration>', 'Interval instead of --cron: 1s to 1y, aligned to the Unix epoch', duration)
    .addOption(
      nameOption('time_zone', '-z, --zone <name>', 'Time zone of --cron, such as Europe/Berlin (default: UTC)'),
    )
    .option('--from <time>', `Start time, ${TIME}`)
    .option('--to, --until <time>', 'End time, exclusive')
    .option('--except <day>', 'Date to skip, such as 2026-12-25 (can be repeated)', addText)
    .option('--times <number>', 'Maximum number of runs', positive)
    .option('--phase <duration>', 'Offset of the --every interval', duration)
    .option('--spread <duration>', 'Maximum start delay, to spread load; constant for each schedule', duration);
  withSettings(withTaskOptions(withWork(withPolicy(put))))
    .addHelpText(
      'after',
      examples(
        "reeve schedules put nightly --cron '30 2 * * *' --zone Europe/Berlin --queue reports -- ./report.sh",
        'reeve schedules put beat --every 10s --missed all --overlap allow -- ./beat.sh',
        `reeve schedules put invoices bill --cron '0 9 1 * *' --payload '{"kind": "monthly"}'`,
      ),
    )
    .action((name: string, words: readonly string[], raw: RawPutSchedule, self: Command) =>
      act(self, async (context) =>
        (await import('./put-schedule.ts')).putSchedule(context, { name, raw, words, command }),
      ),
    );
}

function addText(text: string, before: readonly string[] = []): readonly string[] {
  return [...before, text];
}

function addApply(schedules: Command, act: Act): void {
  withSettings(
    schedules
      .command('apply')
      .summary('Create and update schedules from a file')
      .description('Create and update schedules from a YAML or JSON file. Nothing changes unless all are valid.')
      .argument('<file>', 'Schedule file, or - for standard input')
      .option('--prune', 'Delete schedules that were removed from the file')
      .option('--source <name>', 'Name that identifies the file for --prune (default: its base name)')
      .option('--dry-run', 'Show the changes without making them'),
  )
    .addHelpText('after', examples('reeve schedules apply schedules.yaml --prune --dry-run'))
    .action((file: string, raw: RawApply, self: Command) =>
      act(self, async (context) => (await import('./apply-schedules.ts')).applySchedules(context, file, raw)),
    );
}

function addImport(schedules: Command, act: Act): void {
  const command = schedules
    .command('import')
    .description('Import schedules from another scheduler')
    .command('crontab')
    .summary('Create a schedule for each crontab entry')
    .description(
      'Create a schedule for each entry of a user or system crontab. Nothing changes unless all lines are valid. ' +
        'Repeating the import changes nothing.',
    )
    .argument('<file>', 'Crontab file, or - for standard input')
    .addOption(nameOption('time_zone', '-z, --zone <name>', 'Time zone of the crontab (default: that of this machine)'))
    .addOption(
      new Option(
        '--form <form>',
        'Crontab format; "system" has a user name before each command (default: detect)',
      ).choices(['user', 'system']),
    )
    .option('--prefix <text>', 'Prefix for the schedule names')
    .option('--cwd <directory>', 'Working directory of the commands on the worker')
    .option('--prune', 'Delete schedules that were removed from the crontab')
    .option('--source <name>', 'Name that identifies the file for --prune (default: its name and this host)')
    .option('--dry-run', 'Show the changes without making them');
  withSettings(withTaskOptions(withPolicy(command)))
    .addHelpText(
      'after',
      examples(
        'crontab -l | reeve schedules import crontab - --dry-run',
        'reeve schedules import crontab /etc/crontab --zone Europe/Berlin --queue web1',
      ),
    )
    .action((file: string, raw: RawImportCrontab, self: Command) =>
      act(self, async (context) => (await import('./import-crontab.ts')).importCrontab(context, file, raw)),
    );
}

/** Adds the options for overlapping, missed and failing runs. */
function withPolicy(command: Command): Command {
  return command
    .addOption(
      new Option('--overlap <what>', 'Policy for a run while the previous task is unfinished (default: skip)').choices([
        'skip',
        'wait',
        'replace',
        'allow',
      ]),
    )
    .addOption(
      new Option('--missed <what>', 'Which missed runs to submit after an outage (default: latest)').choices([
        'latest',
        'all',
      ]),
    )
    .option('--late <duration>', 'Skip runs that are later than this (default: no limit)', duration)
    .option('--pause-after-failures <number>', 'Pause the schedule after this many consecutive failures', positive);
}

function addList(schedules: Command, act: Act): void {
  withSettings(schedules.command('list').description('List schedules and their status'))
    .addHelpText('after', examples('reeve schedules list', 'reeve schedules list --json | jq .name'))
    .action((_raw, self: Command) =>
      act(self, async (context) => (await import('./actions.ts')).listSchedules(context)),
    );
}

function addGet(schedules: Command, act: Act): void {
  withSettings(
    schedules
      .command('get')
      .description('Show a schedule with its next runs and history')
      .addArgument(nameArgument('schedule', '<name>')),
  )
    .addHelpText('after', examples('reeve schedules get nightly'))
    .action((name: string, _raw, self: Command) =>
      act(self, async (context) => (await import('./actions.ts')).getSchedule(context, name)),
    );
}

function addNext(schedules: Command, act: Act): void {
  withSettings(
    schedules
      .command('next')
      .description('Print the next run times of a schedule')
      .addArgument(nameArgument('schedule', '<name>'))
      .option('-n, --count <number>', 'Number of runs to print', wholeNumber({ min: 1, max: 10_000 }), 5),
  )
    .addHelpText('after', examples('reeve schedules next nightly --count 10'))
    .action((name: string, { count }: { readonly count: number }, self: Command) =>
      act(self, async (context) => (await import('./actions.ts')).nextTicks(context, name, count)),
    );
}

function addRun(schedules: Command, act: Act): void {
  withSettings(
    schedules
      .command('run')
      .description('Submit the task of a schedule now, even if it is paused')
      .addArgument(nameArgument('schedule', '<name>'))
      .option('-w, --wait', 'Wait for the task and print its result; exit with 1 unless it succeeds')
      .option('--wait-timeout <duration>', 'Maximum wait; exit with 124 when it expires', duration),
  )
    .addHelpText('after', examples('reeve schedules run nightly --wait'))
    .action((name: string, raw: RawRun, self: Command) =>
      act(self, async (context) => (await import('./actions.ts')).runSchedule(context, name, raw)),
    );
}

function addBackfill(schedules: Command, act: Act): void {
  withSettings(
    schedules
      .command('backfill')
      .summary('Submit the past runs of a schedule')
      .description(
        'Submit the past runs of a schedule. Runs that succeeded, are unfinished or were backfilled before are skipped.',
      )
      .addArgument(nameArgument('schedule', '<name>'))
      .requiredOption('--from <time>', `Start of the range, ${TIME}`)
      .requiredOption('--to, --until <time>', 'End of the range, exclusive')
      .option(
        '--parallel <number>',
        'Maximum number of concurrent tasks (default: 1, or unlimited with overlap "allow")',
        wholeNumber({ min: 1, max: 100 }),
      )
      .addOption(new Option('--rerun <which>', 'Also repeat finished runs').choices(['failed', 'all']))
      .option('--dry-run', 'List the runs without submitting them'),
  )
    .addHelpText('after', examples('reeve schedules backfill nightly --from 2026-12-01 --to 2026-12-08 --dry-run'))
    .action((name: string, raw: RawBackfill, self: Command) =>
      act(self, async (context) => (await import('./actions.ts')).backfillSchedule(context, name, raw)),
    );
}

function addPause(schedules: Command, act: Act): void {
  withSettings(
    schedules
      .command('pause')
      .description('Pause schedules')
      .addArgument(nameArgument('schedule', '<names...>'))
      .option('-m, --reason <text>', 'Reason to show in the schedule list'),
  )
    .addHelpText('after', examples("reeve schedules pause nightly -m 'the disk is full'"))
    .action((names: readonly string[], raw: RawPause, self: Command) =>
      act(self, async (context) => (await import('./actions.ts')).pauseSchedules(context, names, raw)),
    );
}

function addResume(schedules: Command, act: Act): void {
  withSettings(
    schedules
      .command('resume')
      .description('Resume paused schedules')
      .addArgument(nameArgument('schedule', '<names...>'))
      .option('--missed', 'Treat the runs during the pause as missed runs, instead of skipping them'),
  )
    .addHelpText('after', examples('reeve schedules resume nightly', 'reeve schedules resume nightly --missed'))
    .action((names: readonly string[], raw: RawResume, self: Command) =>
      act(self, async (context) => (await import('./actions.ts')).resumeSchedules(context, names, raw)),
    );
}

function addDelete(schedules: Command, act: Act): void {
  withSettings(
    schedules
      .command('delete')
      .description('Delete schedules; their submitted tasks keep running')
      .addArgument(nameArgument('schedule', '<names...>'))
      .option('--cancel-tasks', 'Cancel their unfinished tasks'),
  )
    .addHelpText('after', examples('reeve schedules delete nightly'))
    .action((names: readonly string[], raw: RawDelete, self: Command) =>
      act(self, async (context) => (await import('./actions.ts')).deleteSchedules(context, names, raw)),
    );
}
