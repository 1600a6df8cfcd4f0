import { duration } from '@reeve/command/input/duration';
import { withEnvFile } from '@reeve/command/input/env-file';
import { queueName } from '@reeve/command/input/names';
import { wholeNumber } from '@reeve/command/input/numbers';
import { nameOption } from '@reeve/command/name-kinds';
import { Option } from 'commander';
import type { CliCommand } from '../action.ts';
import { withFilter } from './filter-options.ts';
import { withRetryFlags } from './retry-flags.ts';
import type { RawSignal } from './signal-task.ts';

export function addTasks(program: CliCommand): void {
  const tasks = program
    .command('tasks')
    .summary('List, watch, start, signal, cancel, retry, move and delete tasks')
    .description('Inspect and manage tasks, by id or in bulk by filter.');
  addQueries(tasks);
  addFollowers(tasks);
  addRunControls(tasks);
  addReplay(tasks);
  addBulkChanges(tasks);
}

function addQueries(tasks: CliCommand): void {
  tasks
    .command('list')
    .description('List tasks, newest first, including archived ones.')
    .with(withFilter)
    .option('-n, --limit <number>', 'Maximum number of tasks to list', wholeNumber({ min: 1, max: 1_000_000 }), 20)
    .nameOption('task', '--before <id>', 'List tasks submitted before this one, for pagination')
    .examples(
      'reeve tasks list --state failed',
      'reeve tasks list --tag customer=42 --since 30d',
      'reeve tasks list --queue images --json | jq .taskId',
    )
    .load(async () => (await import('./list-tasks.ts')).listTasks);
  tasks
    .command('count')
    .description('Count tasks, without those that exist only in history.')
    .with(withFilter)
    .examples('reeve tasks count --fairness-key acme --awaiting-signal approve')
    .load(async () => (await import('./list-tasks.ts')).countTasks);
  tasks
    .command('find')
    .description('Print the id of the task that last took a deduplication key.')
    .requiredOption('--unique <key>', 'Key that the task was submitted with, as --unique or --debounce')
    .nameOption('handler', '--handler <name>', 'Handler of the task')
    .option('--workflow <name>', 'Name of the workflow, instead of --handler')
    .addOption(new Option('--scope <scope>', 'Scope of the key, instead of --handler').choices(['all', 'commands']))
    .examples('reeve tasks find --handler fulfil --unique order-4711')
    .load(async () => (await import('./find-task.ts')).findTask);
  tasks
    .command('get')
    .description('Show the details of a task, including why it is waiting and its recorded steps.')
    .addOption(new Option('--payload', 'Print only the whole payload, as JSON').conflicts(['result', 'step']))
    .addOption(new Option('--result', 'Print only the whole result, as JSON').conflicts('step'))
    .option('--step <name>', 'Print only the whole result of this step, as JSON')
    .nameArgument('task', '<id>', 'Task id')
    .examples('reeve tasks get 01a1f9d8-ea13-7650-9fc1-40191144f53a')
    .run(async (context, id: string, { payload, result, step }: { payload?: true; result?: true; step?: string }) => {
      const part = step === undefined ? ((payload && 'payload') ?? (result && 'result')) : { step };
      if (part === undefined) return (await import('./get-task.ts')).getTask(context, id);
      return (await import('./get-value.ts')).getValue(context, id, part);
    });
}

function addReplay(tasks: CliCommand): void {
  tasks
    .command('replay')
    .summary('Run a task on local code, from its recorded steps')
    .description(
      'Run a live or archived task on local code, from its recorded steps. It writes nothing to the cluster, and stops before the first step without a record.',
    )
    .nameArgument('task', '<id>', 'Task id')
    .argument('<files...>', 'JavaScript, TypeScript or Python modules that export its handler')
    .option('--run', 'Run the steps without a record, or a plain handler, with their real side effects')
    .option('--from <step>', 'Ignore the records of this step and of the calls made after it finished')
    .option('--inspect', 'Wait for a debugger before loading the files; Python needs debugpy')
    .option(
      '--inspect-port <port>',
      'Port of the debugger, on 127.0.0.1 (default: 9229)',
      wholeNumber({ min: 0, max: 65_535 }),
    )
    .with(withEnvFile)
    .examples('reeve tasks replay 01a1f9d8-ea13-7650-9fc1-40191144f53a handlers.ts --from charge --run --inspect')
    .run(async (context, id: string, files: readonly string[], raw: object) =>
      (await import('./replay-task.ts')).replayTask(context, { ...raw, id, files }),
    );
}

function addFollowers(tasks: CliCommand): void {
  tasks
    .command('logs')
    .description("Print the output of a task's current or last attempt.")
    .nameArgument('task', '<id>', 'Task id')
    .option('-f, --follow', 'Stream output across attempts until the task finishes')
    .option('--attempt <number>', 'Attempt to show, starting at 1', wholeNumber({ min: 1, max: 1_000_000 }))
    .examples(
      'reeve tasks logs 01a1f9d8-ea13-7650-9fc1-40191144f53a --follow',
      'reeve tasks logs $(reeve submit resize) --follow',
    )
    .load(async () => (await import('./task-logs.ts')).taskLogs);
  tasks
    .command('stream')
    .description("Print a task's streams and published state until it finishes.")
    .nameArgument('task', '<id>', 'Task id')
    .option('--name <stream>', 'Stream to print (default: all)')
    .option('--after <event>', 'Resume after the event with this id, which --json shows')
    .examples('reeve tasks stream $(reeve submit chat) --name answer')
    .load(async () => (await import('./stream-task.ts')).streamTask);
  tasks
    .command('watch')
    .description('Print task state changes until interrupted or, with ids, until those tasks finish.')
    .nameArgument('task', '[ids...]', 'Task ids (default: all tasks)')
    .examples('reeve tasks watch', 'reeve tasks watch $(reeve submit resize)')
    .load(async () => (await import('./watch-tasks.ts')).watchTasks);
}

function addRunControls(tasks: CliCommand): void {
  tasks
    .command('cancel')
    .description('Cancel tasks. A task ends once its handler has stopped and any clean-up steps have run.')
    .nameArgument('task', '[ids...]', 'Task ids; omit them to select tasks by filter')
    .option('--reason <text>', 'Reason to record with the change')
    .option('--cascade', 'Also cancel all child tasks and their descendants, except detached ones')
    .option('--force', 'Skip the clean-up steps of durable handlers and workflows')
    .option('--wait-timeout <duration>', 'With ids, wait up to this long for the tasks to finish', duration)
    .with(withBulkOptions)
    .examples(
      "reeve tasks cancel 01a1f9d8-ea13-7650-9fc1-40191144f53a --reason 'disk full'",
      'reeve tasks cancel --handler resize --tag customer=42',
    )
    .load(async () => (await import('./change-tasks.ts')).cancelTasks);
  tasks
    .command('start')
    .description('Start delayed tasks now, skipping their delay or retry backoff.')
    .nameArgument('task', '<ids...>', 'Task ids')
    .examples('reeve tasks start 01a1f9d8-ea13-7650-9fc1-40191144f53a')
    .load(async () => (await import('./change-tasks.ts')).startTasks);
  tasks
    .command('signal')
    .description('Send a signal to a durable task or workflow. A repeated name requires --wait or --id.')
    .nameArgument('task', '<id>', 'Task id')
    .argument('<name>', 'Signal name, such as approve')
    .option('-p, --payload <json>', 'JSON payload: inline, @file, or - for standard input')
    .option('--wait <name>', 'The one wait or workflow step to answer; fails with wait_closed unless it is open')
    .option('--id <key>', 'Id of a message or event, which is kept until a wait takes it; a task accepts each id once')
    .examples(
      'reeve tasks signal 01a1f9d8-ea13-7650-9fc1-40191144f53a approve --wait send-draft',
      `reeve tasks signal 01a1f9d8-ea13-7650-9fc1-40191144f53a reject --payload '{"reason": "too late"}'`,
    )
    .run(async (context, id: string, name: string, raw: RawSignal) =>
      (await import('./signal-task.ts')).signalTask(context, { id, name }, raw),
    );
  tasks
    .command('retry')
    .description(
      'Rerun finished tasks of any outcome from the first attempt. Successful steps and children are kept, and a retry that would discard work in place is refused. With ids, --dry-run shows the plan.',
    )
    .nameArgument('task', '[ids...]', 'Task ids; omit them to select tasks by filter')
    .option('--include-once', 'Also retry at-most-once tasks, which may already have done their work')
    .with(withRetryFlags, withBulkOptions)
    .examples(
      'reeve tasks retry 01a1f9d8-ea13-7650-9fc1-40191144f53a',
      'reeve tasks retry --handler resize --since 2h --per-second 50',
      'reeve tasks retry --from-release v42',
    )
    .load(async () => (await import('./change-tasks.ts')).retryTasks);
}

function addBulkChanges(tasks: CliCommand): void {
  tasks
    .command('move')
    .description('Move waiting tasks that have no attempts to another queue.')
    .nameArgument('task', '[ids...]', 'Task ids; omit them to select tasks by filter')
    .addOption(nameOption('task_queue', '--to <queue>', 'Destination queue').argParser(queueName).makeOptionMandatory())
    .with(withBulkOptions)
    .examples('reeve tasks move --queue images --to images-2')
    .load(async () => (await import('./change-tasks.ts')).moveTasks);
  tasks
    .command('repin')
    .description('Move pinned tasks to another release, from their next attempt on.')
    .nameArgument('task', '[ids...]', 'Task ids; omit them to select tasks by filter')
    .option('--to <release>', 'Destination release')
    .addOption(
      new Option('--unpin', 'Let the tasks resume on any worker, where a pinned handler pins them again').conflicts(
        'to',
      ),
    )
    .option('--force', 'Accept a release that has no connected worker')
    .with(withBulkOptions)
    .examples('reeve tasks repin --pinned-to v41 --to v42')
    .load(async () => (await import('./repin-tasks.ts')).repinTasks);
  tasks
    .command('delete')
    .description('Delete finished tasks with their payloads, results and logs.')
    .nameArgument('task', '[ids...]', 'Task ids; omit them to select tasks by filter')
    .with(withBulkOptions)
    .examples('reeve tasks delete --state succeeded --until 2d')
    .load(async () => (await import('./change-tasks.ts')).deleteTasks);
}

/** Adds the filter and bulk-change options. */
function withBulkOptions(command: CliCommand): CliCommand {
  return command
    .with(withFilter)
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
