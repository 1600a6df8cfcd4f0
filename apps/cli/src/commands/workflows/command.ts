import { deadlineDuration, duration } from '@reeve/command/input/duration';
import { addTag } from '../../input/pairs.ts';
import { retainOption } from '../../input/retain.ts';
import type { CliCommand } from '../action.ts';
import { withRetryFlags } from '../tasks/retry-flags.ts';

export function addWorkflows(program: CliCommand): void {
  const workflows = program
    .command('workflows')
    .summary('Run tasks that depend on each other')
    .description('Manage workflows. A workflow is a task that runs a graph of steps in dependency order.');
  workflows
    .command('submit')
    .summary('Submit a workflow from a file')
    .description('Submit a workflow from a YAML or JSON file, and print its task id.')
    .argument('<file>', 'Workflow file, or - for standard input')
    .option('--input <json>', 'Workflow input: JSON or @FILE')
    .option('--name <name>', 'Workflow name (default: the "name" key, or the file name)')
    .nameOption('task_queue', '-q, --queue <name>', 'Queue of the workflow task itself (default: "default")')
    .option('--timeout <duration>', 'Timeout for the whole workflow (default: no limit)', duration)
    .option(
      '--start-within <duration>',
      'End as "expired" unless the workflow starts within this time',
      deadlineDuration,
    )
    .option(
      '--deadline <duration>',
      'Cancel the workflow unless it finishes within this time from now',
      deadlineDuration,
    )
    .addOption(retainOption())
    .option('--tag <name=value>', 'Tag for the workflow and its tasks, such as customer=42 (can be repeated)', addTag)
    .option('--fairness-key <tenant>', 'Tenant of the workflow and its tasks, for fair scheduling')
    .option('--id <id>', 'Task id (UUID version 7), which makes the submission idempotent')
    .option('-w, --wait', 'Wait for the workflow and print its result; exit with 1 unless it succeeds')
    .option('--wait-timeout <duration>', 'Maximum wait; exit with 124 when it expires', duration)
    .examples(
      `reeve workflows submit thumbnails.yaml --input '{"folder": "a"}' --wait`,
      'reeve workflows submit - < flow.json',
    )
    .load(async () => (await import('./actions.ts')).submitWorkflow);
  workflows
    .command('get')
    .description('Show the status of each step of a workflow')
    .nameArgument('task', '<id>')
    .examples('reeve workflows get 01a1f9d8-ea13-7650-9fc1-40191144f53a')
    .load(async () => (await import('./actions.ts')).getWorkflow);
  workflows
    .command('retry')
    .summary('Retry the unsuccessful steps of a workflow')
    .description(
      'Retry a finished workflow. Reruns the steps that did not succeed or were undone, unless that would discard work in place.',
    )
    .nameArgument('task', '<id>')
    .option('--file <file>', 'Continue with this corrected definition')
    .option('--dry-run', 'Show the plan without retrying')
    .with(withRetryFlags)
    .examples(
      'reeve workflows retry 01a1f9d8-ea13-7650-9fc1-40191144f53a --from resize',
      'reeve workflows retry 01a1f9d8-ea13-7650-9fc1-40191144f53a --file fixed.yaml',
    )
    .load(async () => (await import('./actions.ts')).retryWorkflow);
}
