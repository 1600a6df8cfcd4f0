import { type Command, Option } from 'commander';
import { nameArgument, nameOption } from '../../completion/name-kinds.ts';
import { duration } from '../../input/duration.ts';
import { wholeNumber } from '../../input/numbers.ts';
import { withSettings } from '../../settings.ts';
import { type Act, examples } from '../action.ts';
import { withTaskOptions } from '../tasks/task-options.ts';
import { withWork } from '../tasks/work-options.ts';
import type { RawBackfill, RawDelete, RawPause, RawResume, RawRun } from './actions.ts';
import type { RawApply } from './apply-schedules.ts';
import type { RawImportCrontab } from './import-crontab.ts';
import type { RawPutSchedule } from './put-schedule.ts';

const TIME = 'such as 2026-12-31T23:00; without Z or +01:00 by the clocks of the zone';
const positive = wholeNumber({ min: 1, max: Number.MAX_SAFE_INTEGER });

/** `reeve schedules …`: what submits tasks at its times. `line` is what stands after "--". */
export function addSchedules(program: Command, act: Act, line?: readonly string[]): void {
  const schedules = program
    .command('schedules')
    .summary('submit tasks at set times')
    .description('Schedules submit a task at each of their times, once, whatever crashes.');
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
    .summary('make a schedule, or change it')
    .description('Makes a schedule, or changes it, and prints when it is due next. The same again changes nothing.')
    .usage('[options] NAME HANDLER | NAME [options] -- COMMAND [ARG…]')
    .argument('<name>', 'letters, digits, ".", "_" and "-"')
    .addArgument(nameArgument('handler', '[handler...]', 'the handler to run'))
    .option('--workflow <file>', 'or a workflow, in place of a handler')
    .option('--input <json>', 'what the steps of the workflow may refer to as "input": JSON, or @FILE')
    .option('--cron <expression>', "when, as in '30 2 * * *', or @daily; may be repeated", addText)
    .option('--every <duration>', 'or how often: 1s to 1d, counted from midnight UTC', duration)
    .addOption(
      nameOption('time_zone', '-z, --zone <name>', 'whose clocks --cron means, such as Europe/Berlin (default: UTC)'),
    )
    .option('--from <time>', `not before this time, ${TIME}`)
    .option('--to, --until <time>', 'not at this time or later')
    .option('--except <day>', 'not on this day, such as 2026-12-25; may be repeated', addText)
    .option('--times <number>', 'so often at most', positive)
    .option('--phase <duration>', 'shift the times of --every', duration)
    .option('--spread <duration>', 'start later by a part of this time, always the same for one schedule', duration);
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
      .summary('make and change schedules as a file says')
      .description('Makes and changes schedules as a file says, YAML or JSON, once all of them are found to be right.')
      .argument('<file>', '- for standard input')
      .option('--prune', 'delete what was applied from this file before and is not in it')
      .option('--source <name>', 'what --prune knows the file by (default: its name without folders)')
      .option('--dry-run', 'only say what would change'),
  )
    .addHelpText('after', examples('reeve schedules apply schedules.yaml --prune --dry-run'))
    .action((file: string, raw: RawApply, self: Command) =>
      act(self, async (context) => (await import('./apply-schedules.ts')).applySchedules(context, file, raw)),
    );
}

function addImport(schedules: Command, act: Act): void {
  const command = schedules
    .command('import')
    .description('Makes schedules of what other programs know.')
    .command('crontab')
    .summary('make a schedule of each line of a crontab')
    .description(
      'Makes a schedule of each line of a crontab, as "crontab -l" prints it or as /etc/crontab has it, once all lines are found ' +
        'to be right. The same again changes nothing.',
    )
    .argument('<file>', '- for standard input')
    .addOption(
      nameOption(
        'time_zone',
        '-z, --zone <name>',
        'the time zone of the machine that it comes from (default: that of this one)',
      ),
    )
    .addOption(
      new Option('--form <form>', 'system: a user stands before each command (default: as it looks)').choices([
        'user',
        'system',
      ]),
    )
    .option('--prefix <text>', 'what the names of the schedules begin with')
    .option('--cwd <directory>', 'directory of the commands, at the worker')
    .option('--prune', 'delete what was imported from this file before and is not in it')
    .option('--source <name>', 'what --prune knows the file by (default: its name and this machine)')
    .option('--dry-run', 'only say what would change');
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

/** Adds the options that say what becomes of times at which something is in the way. */
function withPolicy(command: Command): Command {
  return command
    .addOption(
      new Option('--overlap <what>', 'at a time when its last task is unfinished (default: skip)').choices([
        'skip',
        'wait',
        'replace',
        'allow',
      ]),
    )
    .addOption(
      new Option('--missed <what>', 'after times without a master: one task for the latest, or all').choices([
        'latest',
        'all',
      ]),
    )
    .option('--late <duration>', 'leave out times that are over for longer than this (default: no limit)', duration)
    .option('--pause-after-failures <number>', 'pause it after so many tasks in a row that failed', positive);
}

function addList(schedules: Command, act: Act): void {
  withSettings(schedules.command('list').description('Lists schedules, and says why one submits nothing.'))
    .addHelpText('after', examples('reeve schedules list', 'reeve schedules list --json | jq .name'))
    .action((_raw, self: Command) =>
      act(self, async (context) => (await import('./format.ts')).listSchedules(context)),
    );
}

function addGet(schedules: Command, act: Act): void {
  withSettings(
    schedules
      .command('get')
      .description('Shows all that is known of a schedule: its task, its next times, what became of the last ones.')
      .addArgument(nameArgument('schedule', '<name>')),
  )
    .addHelpText('after', examples('reeve schedules get nightly'))
    .action((name: string, _raw, self: Command) =>
      act(self, async (context) => (await import('./format.ts')).getSchedule(context, name)),
    );
}

function addNext(schedules: Command, act: Act): void {
  withSettings(
    schedules
      .command('next')
      .description('Prints when a schedule is due next.')
      .addArgument(nameArgument('schedule', '<name>'))
      .option('-n, --count <number>', 'so many times', wholeNumber({ min: 1, max: 10_000 }), 5),
  )
    .addHelpText('after', examples('reeve schedules next nightly --count 10'))
    .action((name: string, { count }: { readonly count: number }, self: Command) =>
      act(self, async (context) => (await import('./format.ts')).nextTicks(context, name, count)),
    );
}

function addRun(schedules: Command, act: Act): void {
  withSettings(
    schedules
      .command('run')
      .description('Submits the task of a schedule now, also while it is paused, and prints its id.')
      .addArgument(nameArgument('schedule', '<name>'))
      .option('-w, --wait', 'wait until it is done, and print its result; exit code 1 unless it succeeded')
      .option('--wait-timeout <duration>', 'wait no longer than this; exit code 124 when that is over', duration),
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
      .summary('submit the tasks of times that are over')
      .description('Submits the tasks of times that are over. The same again adds nothing.')
      .addArgument(nameArgument('schedule', '<name>'))
      .requiredOption('--from <time>', `the first time, ${TIME}`)
      .requiredOption('--to, --until <time>', 'the end: a task for this time itself is not submitted')
      .option(
        '--parallel <number>',
        'so many of them may run at the same time (default: 1, or any number with overlap "allow")',
        wholeNumber({ min: 1, max: 100 }),
      )
      .option('--dry-run', 'only say which times they are'),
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
      .description('Has schedules submit nothing until "resume".')
      .addArgument(nameArgument('schedule', '<names...>'))
      .option('-m, --reason <text>', 'why, for those who look at the list'),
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
      .description('Has paused schedules go on.')
      .addArgument(nameArgument('schedule', '<names...>'))
      .option('--missed', 'make up for the times of the pause, as each schedule does for missed ones'),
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
      .description('Deletes schedules. Tasks that they have submitted live on.')
      .addArgument(nameArgument('schedule', '<names...>'))
      .option('--cancel-tasks', 'cancel those that are unfinished'),
  )
    .addHelpText('after', examples('reeve schedules delete nightly'))
    .action((names: readonly string[], raw: RawDelete, self: Command) =>
      act(self, async (context) => (await import('./actions.ts')).deleteSchedules(context, names, raw)),
    );
}
