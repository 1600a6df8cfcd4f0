import { duration } from '@reeve/command/input/duration';
import { withEnvFile } from '@reeve/command/input/env-file';
import { queueName } from '@reeve/command/input/names';
import { wholeNumber } from '@reeve/command/input/numbers';
import { nameArgument, nameOption } from '@reeve/command/name-kinds';
import { withSettings } from '@reeve/command/settings';
import type { FindQuery } from '@reeve/sdk';
import { type Command, Option } from 'commander';
import { type Act, examples } from '../action.ts';
import type { RawChange } from './change-matching.ts';
import type { RawCancel, RawMove } from './change-tasks.ts';
import { type RawFilter, withFilter } from './filter-options.ts';
import type { RawList } from './list-tasks.ts';
import type { RawRepin } from './repin-tasks.ts';
import { withRetryFlags } from './retry-flags.ts';
import type { RawSignal } from './signal-task.ts';
import type { RawStreamTask } from './stream-task.ts';
import type { RawTaskLogs } from './task-logs.ts';

export function addTasks(program: Command, act: Act): void {
  const tasks = program
    .command('tasks')
    .summary('List, watch, start, signal, cancel, retry, move and delete tasks')
    .description('Inspect and manage tasks, by id or in bulk by filter.');
  addList(tasks, act);
  addCount(tasks, act);
  addFind(tasks, act);
  addGet(tasks, act);
  addLogs(tasks, act);
  addStream(tasks, act);
  addWatch(tasks, act);
  addCancel(tasks, act);
  addStart(tasks, act);
  addSignal(tasks, act);
  addRetry(tasks, act);
  addReplay(tasks, act);
  addMove(tasks, act);
  addRepin(tasks, act);
  addDelete(tasks, act);
}

function addList(tasks: Command, act: Act): void {
  withSettings(
    withFilter(tasks.command('list').description('List tasks, newest first, including archived ones.'))
      .option('-n, --limit <number>', 'Maximum number of tasks to list', wholeNumber({ min: 1, max: 1_000_000 }), 20)
      .addOption(nameOption('task', '--before <id>', 'List tasks submitted before this one, for pagination')),
  )
    .addHelpText(
      'after',
      examples(
        'reeve tasks list --state failed',
        'reeve tasks list --tag customer=42 --since 30d',
        'reeve tasks list --queue images --json | jq .taskId',
      ),
    )
    .action((raw: RawList, self: Command) =>
      act(self, async (context) => (await import('./list-tasks.ts')).listTasks(context, raw)),
    );
}

function addCount(tasks: Command, act: Act): void {
  withSettings(withFilter(tasks.command('count').description('Count tasks, without those that exist only in history.')))
    .addHelpText('after', examples('reeve tasks count --fairness-key acme --awaiting-signal approve'))
    .action((raw: RawFilter, self: Command) =>
      act(self, async (context) => (await import('./list-tasks.ts')).countTasks(context, raw)),
    );
}

function addFind(tasks: Command, act: Act): void {
  const command = tasks
    .command('find')
    .description('Print the id of the task that last took a deduplication key.')
    .requiredOption('--unique <key>', 'Key that the task was submitted with, as --unique or --debounce')
    .addOption(nameOption('handler', '--handler <name>', 'Handler of the task'))
    .option('--workflow <name>', 'Name of the workflow, instead of --handler')
    .addOption(new Option('--scope <scope>', 'Scope of the key, instead of --handler').choices(['all', 'commands']));
  withSettings(command)
    .addHelpText('after', examples('reeve tasks find --handler fulfil --unique order-4711'))
    .action((raw: FindQuery, self: Command) =>
      act(self, async (context) => (await import('./find-task.ts')).findTask(context, raw)),
    );
}

function addGet(tasks: Command, act: Act): void {
  withSettings(
    tasks
      .command('get')
      .description('Show the details of a task, including why it is waiting and its recorded steps.')
      .addOption(new Option('--payload', 'Print only the whole payload, as JSON').conflicts(['result', 'step']))
      .addOption(new Option('--result', 'Print only the whole result, as JSON').conflicts('step'))
      .option('--step <name>', 'Print only the whole result of this step, as JSON')
      .addArgument(nameArgument('task', '<id>', 'Task id')),
  )
    .addHelpText('after', examples('reeve tasks get 01a1f9d8-ea13-7650-9fc1-40191144f53a'))
    .action((id: string, { payload, result, step }: { payload?: true; result?: true; step?: string }, self: Command) =>
      act(self, async (context) => {
        const part = step === undefined ? ((payload && 'payload') ?? (result && 'result')) : { step };
        if (part === undefined) return (await import('./get-task.ts')).getTask(context, id);
        return (await import('./get-value.ts')).getValue(context, id, part);
      }),
    );
}

function addReplay(tasks: Command, act: Act): void {
  const command = tasks
    .command('replay')
    .summary('Run a task on local code, from its recorded steps')
    .description(
      'Run a live or archived task on local code, from its recorded steps. It writes nothing to the cluster, and stops before the first step without a record.',
    )
    .addArgument(nameArgument('task', '<id>', 'Task id'))
    .argument('<files...>', 'JavaScript, TypeScript or Python modules that export its handler')
    .option('--run', 'Run the steps without a record, or a plain handler, with their real side effects')
    .option('--from <step>', 'Ignore the records of this step and of the calls made after it finished')
    .option('--inspect', 'Wait for a debugger before loading the files; Python needs debugpy')
    .option(
      '--inspect-port <port>',
      'Port of the debugger, on 127.0.0.1 (default: 9229)',
      wholeNumber({ min: 0, max: 65_535 }),
    );
  withSettings(withEnvFile(command))
    .addHelpText(
      'after',
      examples('reeve tasks replay 01a1f9d8-ea13-7650-9fc1-40191144f53a handlers.ts --from charge --run --inspect'),
    )
    .action((id: string, files: readonly string[], raw: object, self: Command) =>
      act(self, async (context) => (await import('./replay-task.ts')).replayTask(context, { ...raw, id, files })),
    );
}

function addLogs(tasks: Command, act: Act): void {
  withSettings(
    tasks
      .command('logs')
      .description("Print the output of a task's current or last attempt.")
      .addArgument(nameArgument('task', '<id>', 'Task id'))
      .option('-f, --follow', 'Stream output across attempts until the task finishes')
      .option('--attempt <number>', 'Attempt to show, starting at 1', wholeNumber({ min: 1, max: 1_000_000 })),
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

function addStream(tasks: Command, act: Act): void {
  const command = tasks
    .command('stream')
    .description("Print a task's streams and published state until it finishes.")
    .addArgument(nameArgument('task', '<id>', 'Task id'))
    .option('--name <stream>', 'Stream to print (default: all)')
    .option('--after <event>', 'Resume after the event with this id, which --json shows');
  withSettings(command)
    .addHelpText('after', examples('reeve tasks stream $(reeve submit chat) --name answer'))
    .action((id: string, raw: RawStreamTask, self: Command) =>
      act(self, async (context) => (await import('./stream-task.ts')).streamTask(context, id, raw)),
    );
}

function addWatch(tasks: Command, act: Act): void {
  const command = tasks
    .command('watch')
    .description('Print task state changes until interrupted or, with ids, until those tasks finish.')
    .addArgument(nameArgument('task', '[ids...]', 'Task ids (default: all tasks)'));
  withSettings(command)
    .addHelpText('after', examples('reeve tasks watch', 'reeve tasks watch $(reeve submit resize)'))
    .action((ids: readonly string[], _raw, self: Command) =>
      act(self, async (context) => (await import('./watch-tasks.ts')).watchTasks(context, ids)),
    );
}

function addCancel(tasks: Command, act: Act): void {
  const command = tasks
    .command('cancel')
    .description('Cancel tasks. A task ends once its handler has stopped and any clean-up steps have run.')
    .addArgument(nameArgument('task', '[ids...]', 'Task ids; omit them to select tasks by filter'))
    .option('--reason <text>', 'Reason to record with the change')
    .option('--cascade', 'Also cancel all child tasks and their descendants, except detached ones')
    .option('--force', 'Skip the clean-up steps of durable handlers and workflows')
    .option('--wait-timeout <duration>', 'With ids, wait up to this long for the tasks to finish', duration);
  withSettings(withBulkOptions(command))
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
      .description('Start delayed tasks now, skipping their delay or retry backoff.')
      .addArgument(nameArgument('task', '<ids...>', 'Task ids')),
  )
    .addHelpText('after', examples('reeve tasks start 01a1f9d8-ea13-7650-9fc1-40191144f53a'))
    .action((ids: readonly string[], _raw, self: Command) =>
      act(self, async (context) => (await import('./change-tasks.ts')).startTasks(context, ids)),
    );
}

function addSignal(tasks: Command, act: Act): void {
  const command = tasks
    .command('signal')
    .description('Send a signal to a durable task or workflow. A repeated name requires --wait or --id.')
    .addArgument(nameArgument('task', '<id>', 'Task id'))
    .argument('<name>', 'Signal name, such as approve')
    .option('-p, --payload <json>', 'JSON payload: inline, @file, or - for standard input')
    .option('--wait <name>', 'The one wait or workflow step to answer; fails with wait_closed unless it is open')
    .option('--id <key>', 'Id of a message or event, which is kept until a wait takes it; a task accepts each id once');
  withSettings(command)
    .addHelpText(
      'after',
      examples(
        'reeve tasks signal 01a1f9d8-ea13-7650-9fc1-40191144f53a approve --wait send-draft',
        `reeve tasks signal 01a1f9d8-ea13-7650-9fc1-40191144f53a reject --payload '{"reason": "too late"}'`,
      ),
    )
    .action((id: string, name: string, raw: RawSignal, self: Command) =>
      act(self, async (context) => (await import('./signal-task.ts')).signalTask(context, { id, name }, raw)),
    );
}

function addRetry(tasks: Command, act: Act): void {
  const command = tasks
    .command('retry')
    .description(
      'Rerun finished tasks of any outcome from the first attempt. Successful steps and children are kept, and a retry that would discard work in place is refused. With ids, --dry-run shows the plan.',
    )
    .addArgument(nameArgument('task', '[ids...]', 'Task ids; omit them to select tasks by filter'))
    .option('--include-once', 'Also retry at-most-once tasks, which may already have done their work');
  withSettings(withBulkOptions(withRetryFlags(command)))
    .addHelpText(
      'after',
      examples(
        'reeve tasks retry 01a1f9d8-ea13-7650-9fc1-40191144f53a',
        'reeve tasks retry --handler resize --since 2h --per-second 50',
        'reeve tasks retry --from-release v42',
      ),
    )
    .action((ids: readonly string[], raw: RawChange, self: Command) =>
      act(self, async (context) => (await import('./change-tasks.ts')).retryTasks(context, ids, raw)),
    );
}

function addMove(tasks: Command, act: Act): void {
  const command = tasks
    .command('move')
    .description('Move waiting tasks that have no attempts to another queue.')
    .addArgument(nameArgument('task', '[ids...]', 'Task ids; omit them to select tasks by filter'))
    .addOption(
      nameOption('task_queue', '--to <queue>', 'Destination queue').argParser(queueName).makeOptionMandatory(),
    );
  withSettings(withBulkOptions(command))
    .addHelpText('after', examples('reeve tasks move --queue images --to images-2'))
    .action((ids: readonly string[], raw: RawMove, self: Command) =>
      act(self, async (context) => (await import('./change-tasks.ts')).moveTasks(context, ids, raw)),
    );
}

function addRepin(tasks: Command, act: Act): void {
  const command = tasks
    .command('repin')
    .description('Move pinned tasks to another release, from their next attempt on.')
    .addArgument(nameArgument('task', '[ids...]', 'Task ids; omit them to select tasks by filter'))
    .option('--to <release>', 'Destination release')
    .addOption(
      new Option('--unpin', 'Let the tasks resume on any worker, where a pinned handler pins them again').conflicts(
        'to',
      ),
    )
    .option('--force', 'Accept a release that has no connected worker');
  withSettings(withBulkOptions(command))
    .addHelpText('after', examples('reeve tasks repin --pinned-to v41 --to v42'))
    .action((ids: readonly string[], raw: RawRepin, self: Command) =>
      act(self, async (context) => (await import('./repin-tasks.ts')).repinTasks(context, ids, raw)),
    );
}

function addDelete(tasks: Command, act: Act): void {
  const command = tasks
    .command('delete')
    .description('Delete finished tasks with their payloads, results and logs.')
    .addArgument(nameArgument('task', '[ids...]', 'Task ids; omit them to select tasks by filter'));
  withSettings(withBulkOptions(command))
    .addHelpText('after', examples('reeve tasks delete --state succeeded --until 2d'))
    .action((ids: readonly string[], raw: RawChange, self: Command) =>
      act(self, async (context) => (await import('./change-tasks.ts')).deleteTasks(context, ids, raw)),
    );
}

/** Adds the filter and bulk-change options. */
function withBulkOptions(command: Command): Command {
  return withFilter(command)
    .option('--all', 'Select all eligible tasks')
    .option('-y, --yes', 'Skip the confirmation prompt')
    .option('--dry-run', 'Count the matching tasks without changing them')
    .option('--per-second <number>', 'Maximum number of changes per second', wholeNumber({ min: 1, max: 10_000 }))
    .option(
      '--limit <number>',
      'Maximum number of tasks to change, newest first',
      wholeNumber({ min: 1, max: 1_000_000_000 }),
    )
    .option(
      '--up-to <ms>',
      'Ignore tasks after this timestamp; use the value from a dry run or an interrupted change',
      wholeNumber({ min: 0, max: 2 ** 48 }),
    );
}
