import { MEBIBYTE } from '@reeve/base/units';
import { memoryWithin } from '@reeve/command/input/memory';
import { namespaceName } from '@reeve/command/input/names';
import { wholeNumber } from '@reeve/command/input/numbers';
import { nameArgument } from '@reeve/command/name-kinds';
import type { CliCommand } from '../action.ts';
import { orNone } from '../queues/rate-options.ts';

/** `reeve namespaces`: isolates the tasks, workers and schedules of different teams. */
export function addNamespaces(program: CliCommand): void {
  const namespaces = program
    .command('namespaces')
    .summary('Manage namespaces (multi-tenancy)')
    .description('Manage namespaces. Each has its own tasks, workers and schedules. All namespaces share the masters.');
  namespaces
    .command('create')
    .description('Create a namespace. Does nothing if it already exists.')
    .argument('<name>', 'Namespace name: letters, digits, ".", "_" and "-"', namespaceName)
    .examples('reeve namespaces create images', 'reeve -n images submit --wait -- echo hello')
    .load(async () => (await import('./change-namespaces.ts')).createNamespace);
  namespaces
    .command('list')
    .description('List namespaces with their primary and standby masters.')
    .examples('reeve namespaces list', 'reeve namespaces list --json | jq .name')
    .load(async () => (await import('./show-namespaces.ts')).listNamespaces);
  namespaces
    .command('get')
    .description('Show a namespace.')
    .addArgument(nameArgument('namespace', '<name>', 'Namespace name').argParser(namespaceName))
    .examples('reeve namespaces get images')
    .load(async () => (await import('./show-namespaces.ts')).showNamespace);
  namespaces
    .command('limit')
    .description('Set the quotas of a namespace. Omitted limits are unchanged; "none" removes a limit.')
    .addArgument(nameArgument('namespace', '<name>', 'Namespace name').argParser(namespaceName))
    .option(
      '--tasks <number>',
      'Maximum number of waiting and running tasks',
      orNone(wholeNumber({ min: 1, max: 1_000_000_000 })),
    )
    .option('--bytes <amount>', 'Maximum size of stored data, such as 2G', orNone(bytes))
    .option('--workers <number>', 'Maximum number of workers', orNone(wholeNumber({ min: 1, max: 1_000_000 })))
    .examples('reeve namespaces limit images --tasks 100000 --workers 20', 'reeve namespaces limit images --bytes none')
    .load(async () => (await import('./change-namespaces.ts')).limitNamespace);
  namespaces
    .command('delete')
    .description('Delete a namespace and all its data. Its tasks must be finished. Prompts for confirmation.')
    .addArgument(nameArgument('namespace', '<name>', 'Namespace name').argParser(namespaceName))
    .option('--confirm <name>', 'Confirm with the namespace name instead of prompting')
    .examples('reeve namespaces delete images', 'reeve namespaces delete images --confirm images')
    .load(async () => (await import('./change-namespaces.ts')).deleteNamespace);
}

const mebibytes = memoryWithin({ min: 1, max: 1_000_000_000 });
const bytes = (text: string) => mebibytes(text) * MEBIBYTE;
