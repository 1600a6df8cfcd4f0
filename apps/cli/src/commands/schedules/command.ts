import { duration } from '@reeve/command/input/duration';
import { wholeNumber } from '@reeve/command/input/numbers';
import { repeatable } from '@reeve/command/input/option-value';
import { Option } from 'commander';
import type { CliCommand } from '../action.ts';
import { withTaskOptions } from '../submit/task-options.ts';
import { withWork } from '../submit/work-options.ts';
import type { RawPutSchedule } from './put-schedule.ts';

const TIME = "such as 2026-12-31T23:00; in the schedule's time zone unless it has an offset";
const positive = wholeNumber({ min: 1, max: Number.MAX_SAFE_INTEGER });

/** Adds `reeve schedules`. */
export function addSchedules(program: CliCommand): void {
  const schedules = program
    .command('schedules')
    .summary('Run tasks on a cron or interval schedule')
    .description('Manage schedules. A schedule submits one task per run, even across failovers.');
  addPut(schedules);
  addFileCommands(schedules);
  addReadCommands(schedules);
  addRunCommands(schedules);
  addStateCommands(schedules);
}

function addPut(schedules: CliCommand): void {
  schedules
    .command('put')
    .summary('Create or update a schedule')
    .description('Create or update a schedule, and print its next runs. Repeating the command changes nothing.')
    .usage('[options] NAME HANDLER | NAME [options] -- COMMAND [ARG…]')
    .argument('<name>', 'Schedule name: letters, digits, ".", "_" and "-"')
    .nameArgument('handler', '[handler...]', 'Handler to run')
    .option('--workflow <file>', 'Workflow file to run instead of a handler')
    .option('--input <json>', 'Workflow input: JSON or @FILE')
    .option(
      '--cron <expression>',
      "Cron expression, such as '30 2 * * *' or @daily (can be repeated)",
      repeatable(String),
    )
    .option('--every <duration>', 'Interval instead of --cron: 1s to 1y, aligned to the Unix epoch', duration)
    .nameOption('time_zone', '-z, --zone <name>', 'Time zone of --cron, such as Europe/Berlin (default: UTC)')
    .option('--from <time>', `Start time, ${TIME}`)
    .option('--to, --until <time>', 'End time, exclusive')
    .option('--except <day>', 'Date to skip, such as 2026-12-25 (can be repeated)', repeatable(String))
    .option('--times <number>', 'Maximum number of runs', positive)
    .option('--phase <duration>', 'Offset of the --every interval', duration)
    .option('--spread <duration>', 'Maximum start delay, to spread load; constant for each schedule', duration)
    .with(withPolicy, withWork, withTaskOptions)
    .examples(
      "reeve schedules put nightly --cron '30 2 * * *' --zone Europe/Berlin --queue reports -- ./report.sh",
      'reeve schedules put beat --every 10s --missed all --overlap allow -- ./beat.sh',
      `reeve schedules put invoices bill --cron '0 9 1 * *' --payload '{"kind": "monthly"}'`,
    )
    .run(async (context, name: string, words: readonly string[], raw: RawPutSchedule) =>
      (await import('./put-schedule.ts')).putSchedule(context, { name, raw, words, command: context.line }),
    );
}

function addFileCommands(schedules: CliCommand): void {
  schedules
    .command('apply')
    .summary('Create and update schedules from a file')
    .description('Create and update schedules from a YAML or JSON file. Nothing changes unless all are valid.')
    .argument('<file>', 'Schedule file, or - for standard input')
    .option('--prune', 'Delete schedules that were removed from the file')
    .option('--source <name>', 'Name that identifies the file for --prune (default: its base name)')
    .option('--dry-run', 'Show the changes without making them')
    .examples('reeve schedules apply schedules.yaml --prune --dry-run')
    .load(async () => (await import('./apply-schedules.ts')).applySchedules);
  schedules
    .command('import')
    .description('Import schedules from another scheduler')
    .command('crontab')
    .summary('Create a schedule for each crontab entry')
    .description(
      'Create a schedule for each entry of a user or system crontab. Nothing changes unless all lines are valid. ' +
        'Repeating the import changes nothing.',
    )
    .argument('<file>', 'Crontab file, or - for standard input')
    .nameOption('time_zone', '-z, --zone <name>', 'Time zone of the crontab (default: that of this machine)')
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
    .option('--dry-run', 'Show the changes without making them')
    .with(withPolicy, withTaskOptions)
    .examples(
      'crontab -l | reeve schedules import crontab - --dry-run',
      'reeve schedules import crontab /etc/crontab --zone Europe/Berlin --queue web1',
    )
    .load(async () => (await import('./import-crontab.ts')).importCrontab);
}

/** Adds the options for overlapping, missed and failing runs. */
function withPolicy(command: CliCommand): CliCommand {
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

function addReadCommands(schedules: CliCommand): void {
  schedules
    .command('list')
    .description('List schedules and their status')
    .examples('reeve schedules list', 'reeve schedules list --json | jq .name')
    .load(async () => (await import('./actions.ts')).listSchedules);
  schedules
    .command('get')
    .description('Show a schedule with its next runs and history')
    .nameArgument('schedule', '<name>')
    .examples('reeve schedules get nightly')
    .load(async () => (await import('./actions.ts')).getSchedule);
  schedules
    .command('next')
    .description('Print the next run times of a schedule')
    .nameArgument('schedule', '<name>')
    .option('-n, --count <number>', 'Number of runs to print', wholeNumber({ min: 1, max: 10_000 }), 5)
    .examples('reeve schedules next nightly --count 10')
    .run(async (context, name: string, { count }: { readonly count: number }) =>
      (await import('./actions.ts')).nextTicks(context, name, count),
    );
}

function addRunCommands(schedules: CliCommand): void {
  schedules
    .command('run')
    .description('Submit the task of a schedule now, even if it is paused')
    .nameArgument('schedule', '<name>')
    .option('-w, --wait', 'Wait for the task and print its result; exit with 1 unless it succeeds')
    .option('--wait-timeout <duration>', 'Maximum wait; exit with 124 when it expires', duration)
    .examples('reeve schedules run nightly --wait')
    .load(async () => (await import('./actions.ts')).runSchedule);
  schedules
    .command('backfill')
    .summary('Submit the past runs of a schedule')
    .description(
      'Submit the past runs of a schedule. Runs that succeeded, are unfinished or were backfilled before are skipped.',
    )
    .nameArgument('schedule', '<name>')
    .requiredOption('--from <time>', `Start of the range, ${TIME}`)
    .requiredOption('--to, --until <time>', 'End of the range, exclusive')
    .option(
      '--parallel <number>',
      'Maximum number of concurrent tasks (default: 1, or unlimited with overlap "allow")',
      wholeNumber({ min: 1, max: 100 }),
    )
    .addOption(new Option('--rerun <which>', 'Also repeat finished runs').choices(['failed', 'all']))
    .option('--dry-run', 'List the runs without submitting them')
    .examples('reeve schedules backfill nightly --from 2026-12-01 --to 2026-12-08 --dry-run')
    .load(async () => (await import('./actions.ts')).backfillSchedule);
}

function addStateCommands(schedules: CliCommand): void {
  schedules
    .command('pause')
    .description('Pause schedules')
    .nameArgument('schedule', '<names...>')
    .option('-m, --reason <text>', 'Reason to show in the schedule list')
    .examples("reeve schedules pause nightly -m 'the disk is full'")
    .load(async () => (await import('./actions.ts')).pauseSchedules);
  schedules
    .command('resume')
    .description('Resume paused schedules')
    .nameArgument('schedule', '<names...>')
    .option('--missed', 'Treat the runs during the pause as missed runs, instead of skipping them')
    .examples('reeve schedules resume nightly', 'reeve schedules resume nightly --missed')
    .load(async () => (await import('./actions.ts')).resumeSchedules);
  schedules
    .command('delete')
    .description('Delete schedules; their submitted tasks keep running')
    .nameArgument('schedule', '<names...>')
    .option('--cancel-tasks', 'Cancel their unfinished tasks')
    .examples('reeve schedules delete nightly')
    .load(async () => (await import('./actions.ts')).deleteSchedules);
}
