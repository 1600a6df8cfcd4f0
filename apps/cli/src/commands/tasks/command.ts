import { type Command, Option } from 'commander';
import { nameArgument, nameOption } from '../../completion/name-kinds.ts';
import { duration } from '../../input/duration.ts';
import { queueName } from '../../input/names.ts';
import { wholeNumber } from '../../input/numbers.ts';
import { addTag } from '../../input/pairs.ts';
import { withSettings } from '../../settings.ts';
import { type Act, examples } from '../action.ts';
import type { RawChange } from './change-matching.ts';
import type { RawCancel, RawMove } from './change-tasks.ts';
import { TASK_STATES, withFilter } from './filter-options.ts';
import type { RawList } from './list-tasks.ts';
import type { RawTaskLogs } from './task-logs.ts';

/** `reeve tasks …`: look at tasks, follow them, call them off, run them again. */
export function addTasks(program: Command, act: Act): void {
  const tasks = program
    .command('tasks')
    .summary('list, follow, start, cancel, retry, move and delete tasks')
    .description('Looks at tasks, follows them, calls them off, runs them again; some by their ids, or all that fit.');
  addList(tasks, act);
  addGet(tasks, act);
  addLogs(tasks, act);
  addWatch(tasks, act);
  addCancel(tasks, act);
  addStart(tasks, act);
  addRetry(tasks, act);
  addMove(tasks, act);
  addDelete(tasks, act);
}

function addList(tasks: Command, act: Act): void {
  withSettings(
    tasks
      .command('list')
      .description('Lists tasks, the newest first.')
      .addOption(new Option('-s, --state <state>', 'only those in this state').choices(TASK_STATES))
      .addOption(nameOption('task_queue', '-q, --queue <name>', 'only those of this queue').argParser(queueName))
      .addOption(nameOption('task', '--parent <id>', 'only those that this task has submitted'))
      .option('--tag <name=value>', 'only those with this tag, such as customer=42; may be repeated', addTag)
      .option('-n, --limit <number>', 'the most tasks to list', wholeNumber({ min: 1, max: 1_000_000 }), 20)
      .addOption(nameOption('task', '--before <id>', 'only those submitted before this one: the next page')),
  )
    .addHelpText(
      'after',
      examples(
        'reeve tasks list --state failed',
        'reeve tasks list --tag customer=42',
        'reeve tasks list --queue images --json | jq .taskId',
      ),
    )
    .action((raw: RawList, self: Command) =>
      act(self, async (context) => (await import('./list-tasks.ts')).listTasks(context, raw)),
    );
}

function addGet(tasks: Command, act: Act): void {
  withSettings(
    tasks
      .command('get')
      .description('Shows all that is known of a task, and why it waits.')
      .addArgument(nameArgument('task', '<id>')),
  )
    .addHelpText('after', examples('reeve tasks get 01a1f9d8-ea13-7650-9fc1-40191144f53a'))
    .action((id: string, _raw, self: Command) =>
      act(self, async (context) => (await import('./get-task.ts')).getTask(context, id)),
    );
}

function addLogs(tasks: Command, act: Act): void {
  withSettings(
    tasks
      .command('logs')
      .description('Prints what a task writes: its present attempt, or the last one.')
      .addArgument(nameArgument('task', '<id>'))
      .option('-f, --follow', 'go on as more is written, over all attempts, until the task has ended')
      .option('--attempt <number>', 'that attempt, counted from 1', wholeNumber({ min: 1, max: 1_000_000 })),
  )
    .addHelpText(
      'after',
      examples(
        'reeve tasks logs 01a1f9d8-ea13-7650-9fc1-40191144f53a --follow',
        'reeve tasks logs $(reeve submit resize) --follow',
      ),
    )
    .action((id: string, raw: RawTaskLogs, self: Command) =>
      act(self, async (context) => (await import('./task-logs.ts')).taskLogs(context, id, raw)),
    );
}

function addWatch(tasks: Command, act: Act): void {
  const command = tasks
    .command('watch')
    .description('Prints each change of all tasks, until Ctrl-C; or of some, until all of them are finished.')
    .addArgument(nameArgument('task', '[ids...]', 'tasks to follow'));
  withSettings(command)
    .addHelpText('after', examples('reeve tasks watch', 'reeve tasks watch $(reeve submit resize)'))
    .action((ids: readonly string[], _raw, self: Command) =>
      act(self, async (context) => (await import('./watch-tasks.ts')).watchTasks(context, ids)),
    );
}

function addCancel(tasks: Command, act: Act): void {
  const command = tasks
    .command('cancel')
    .description('Calls tasks off: one that waits ends at once, one that runs when its handler gives up.')
    .addArgument(nameArgument('task', '[ids...]', 'tasks, or options that say which'))
    .option('--reason <text>', 'why, for those who ask later')
    .option('--wait-timeout <duration>', 'with ids: wait until they have ended, but no longer than this', duration);
  withSettings(withChange(command))
    .addHelpText(
      'after',
      examples(
        "reeve tasks cancel 01a1f9d8-ea13-7650-9fc1-40191144f53a --reason 'disk full'",
        'reeve tasks cancel --handler resize --tag customer=42',
      ),
    )
    .action((ids: readonly string[], raw: RawCancel, self: Command) =>
      act(self, async (context) => (await import('./change-tasks.ts')).cancelTasks(context, ids, raw)),
    );
}

function addStart(tasks: Command, act: Act): void {
  withSettings(
    tasks
      .command('start')
      .description('Starts tasks now that wait for their time, or for their next attempt.')
      .addArgument(nameArgument('task', '<ids...>')),
  )
    .addHelpText('after', examples('reeve tasks start 01a1f9d8-ea13-7650-9fc1-40191144f53a'))
    .action((ids: readonly string[], _raw, self: Command) =>
      act(self, async (context) => (await import('./change-tasks.ts')).startTasks(context, ids)),
    );
}

function addRetry(tasks: Command, act: Act): void {
  const command = tasks
    .command('retry')
    .description('Runs finished tasks again, from the first attempt: failed and lost ones, or any other.')
    .addArgument(nameArgument('task', '[ids...]', 'tasks, or options that say which'))
    .option('--include-once', 'those as well that may run only once: they may have done their work already');
  withSettings(withChange(command))
    .addHelpText(
      'after',
      examples(
        'reeve tasks retry 01a1f9d8-ea13-7650-9fc1-40191144f53a',
        'reeve tasks retry --handler resize --since 2h --per-second 50',
      ),
    )
    .action((ids: readonly string[], raw: RawChange, self: Command) =>
      act(self, async (context) => (await import('./change-tasks.ts')).retryTasks(context, ids, raw)),
    );
}

function addMove(tasks: Command, act: Act): void {
  const command = tasks
    .command('move')
    .description('Puts tasks that wait, and were never tried, into another queue.')
    .addArgument(nameArgument('task', '[ids...]', 'tasks, or options that say which'))
    .addOption(nameOption('task_queue', '--to <queue>', 'the other queue').argParser(queueName).makeOptionMandatory());
  withSettings(withChange(command))
    .addHelpText('after', examples('reeve tasks move --queue images --to images-2'))
    .action((ids: readonly string[], raw: RawMove, self: Command) =>
      act(self, async (context) => (await import('./change-tasks.ts')).moveTasks(context, ids, raw)),
    );
}

function addDelete(tasks: Command, act: Act): void {
  const command = tasks
    .command('delete')
    .description('Deletes tasks that have ended, with payloads, results and logs.')
    .addArgument(nameArgument('task', '[ids...]', 'tasks, or options that say which'));
  withSettings(withChange(command))
    .addHelpText('after', examples('reeve tasks delete --state succeeded --until 2d'))
    .action((ids: readonly string[], raw: RawChange, self: Command) =>
      act(self, async (context) => (await import('./change-tasks.ts')).deleteTasks(context, ids, raw)),
    );
}

/** Adds the options that choose tasks, and say how to change many. */
function withChange(command: Command): Command {
  return withFilter(command)
    .option('--all', 'all that it is possible for')
    .option('-y, --yes', 'ask nothing: for scripts')
    .option('--dry-run', 'only say how many there are, and which')
    .option('--per-second <number>', 'change no more than so many a second', wholeNumber({ min: 1, max: 10_000 }))
    .option('--limit <number>', 'only so many, the newest first', wholeNumber({ min: 1, max: 1_000_000_000 }))
    .option(
      '--up-to <ms>',
      '"upTo" of a dry run: what came later is left alone',
      wholeNumber({ min: 0, max: 2 ** 48 }),
    );
}
