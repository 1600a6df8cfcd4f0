import type { Command } from 'commander';
import { nameArgument, nameOption } from '../../completion/name-kinds.ts';
import { duration } from '../../input/duration.ts';
import { addTag } from '../../input/pairs.ts';
import { withSettings } from '../../settings.ts';
import { type Act, examples } from '../action.ts';
import type { RawRetryWorkflow, RawSubmitWorkflow } from './actions.ts';

/** `reeve workflows …`: tasks that depend on each other. */
export function addWorkflows(program: Command, act: Act): void {
  const workflows = program
    .command('workflows')
    .summary('submit tasks that depend on each other')
    .description('A workflow submits tasks one after the other, as each depends on others. It is a task itself.');
  addSubmit(workflows, act);
  addGet(workflows, act);
  addRetry(workflows, act);
}

function addSubmit(workflows: Command, act: Act): void {
  const command = workflows
    .command('submit')
    .summary('submit a workflow that stands in a file')
    .description('Submits a workflow that stands in a file, YAML or JSON, and prints its id.')
    .argument('<file>', '- for standard input')
    .option('--input <json>', 'what its steps may refer to as "input": JSON, or @FILE')
    .option('--name <name>', 'what it is called (default: what the file says, or the name of the file)')
    .addOption(nameOption('task_queue', '-q, --queue <name>', 'queue it waits in itself (default: "default")'))
    .option('--timeout <duration>', 'end it when it takes longer than this (default: no limit)', duration)
    .option('--tag <name=value>', 'find it and its tasks by this, such as customer=42; may be repeated', addTag)
    .option('--id <id>', 'a task id of your own (UUID version 7): submitting it again changes nothing')
    .option('-w, --wait', 'wait until it is done, and print its result; exit code 1 unless it succeeded')
    .option('--wait-timeout <duration>', 'wait no longer than this; exit code 124 when that is over', duration);
  withSettings(command)
    .addHelpText(
      'after',
      examples(
        `reeve workflows submit thumbnails.yaml --input '{"folder": "a"}' --wait`,
        'reeve workflows submit - < flow.json',
      ),
    )
    .action((file: string, raw: RawSubmitWorkflow, self: Command) =>
      act(self, async (context) => (await import('./actions.ts')).submitWorkflow(context, file, raw)),
    );
}

function addGet(workflows: Command, act: Act): void {
  withSettings(
    workflows
      .command('get')
      .description('Shows how each step of a workflow stands.')
      .addArgument(nameArgument('task', '<id>')),
  )
    .addHelpText('after', examples('reeve workflows get 01a1f9d8-ea13-7650-9fc1-40191144f53a'))
    .action((id: string, _raw, self: Command) =>
      act(self, async (context) => (await import('./actions.ts')).getWorkflow(context, id)),
    );
}

function addRetry(workflows: Command, act: Act): void {
  withSettings(
    workflows
      .command('retry')
      .summary('run again what has not succeeded')
      .description('Runs a finished workflow again: what has not succeeded, and all that follows from that.')
      .addArgument(nameArgument('task', '<id>'))
      .option('--from <step>', 'this step and all that follows, even if it had succeeded'),
  )
    .addHelpText('after', examples('reeve workflows retry 01a1f9d8-ea13-7650-9fc1-40191144f53a --from resize'))
    .action((id: string, raw: RawRetryWorkflow, self: Command) =>
      act(self, async (context) => (await import('./actions.ts')).retryWorkflow(context, id, raw)),
    );
}
