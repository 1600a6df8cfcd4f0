import { MEBIBYTE } from '@reeve/base/units';
import { memoryWithin } from '@reeve/command/input/memory';
import { namespaceName } from '@reeve/command/input/names';
import { wholeNumber } from '@reeve/command/input/numbers';
import { nameArgument } from '@reeve/command/name-kinds';
import { withSettings } from '@reeve/command/settings';
import type { Command } from 'commander';
import { type Act, examples } from '../action.ts';
import type { RawDeleteNamespace, RawLimitNamespace } from './change-namespaces.ts';

/** `reeve namespaces`: isolates the tasks, workers and schedules of different teams. */
export function addNamespaces(program: Command, act: Act): void {
  const namespaces = program
    .command('namespaces')
    .summary('Manage namespaces (multi-tenancy)')
    .description('Manage namespaces. Each has its own tasks, workers and schedules. All namespaces share the masters.');
  const create = namespaces
    .command('create')
    .description('Create a namespace. Does nothing if it already exists.')
    .argument('<name>', 'Namespace name: letters, digits, ".", "_" and "-"', namespaceName);
  withSettings(create)
    .addHelpText('after', examples('reeve namespaces create images', 'reeve -n images submit --wait -- echo hello'))
    .action((name: string, _raw, self: Command) =>
      act(self, async (context) => (await import('./change-namespaces.ts')).createNamespace(context, name)),
    );
  withSettings(namespaces.command('list').description('List namespaces with their primary and standby masters.'))
    .addHelpText('after', examples('reeve namespaces list', 'reeve namespaces list --json | jq .name'))
    .action((_raw, self: Command) =>
      act(self, async (context) => (await import('./show-namespaces.ts')).listNamespaces(context)),
    );
  withSettings(
    namespaces
      .command('get')
      .description('Show a namespace.')
      .addArgument(nameArgument('namespace', '<name>', 'Namespace name').argParser(namespaceName)),
  )
    .addHelpText('after', examples('reeve namespaces get images'))
    .action((name: string, _raw, self: Command) =>
      act(self, async (context) => (await import('./show-namespaces.ts')).showNamespace(context, name)),
    );
  addLimit(namespaces, act);
  addDelete(namespaces, act);
}

function addLimit(namespaces: Command, act: Act): void {
  const command = namespaces
    .command('limit')
    .description('Set the quotas of a namespace. Omitted limits are unchanged; "none" removes a limit.')
    .addArgument(nameArgument('namespace', '<name>', 'Namespace name').argParser(namespaceName))
    .option(
      '--tasks <number>',
      'Maximum number of waiting and running tasks',
      limitOrNone(wholeNumber({ min: 1, max: 1_000_000_000 })),
    )
    .option('--bytes <amount>', 'Maximum size of stored data, such as 2G', limitOrNone(bytes))
    .option('--workers <number>', 'Maximum number of workers', limitOrNone(wholeNumber({ min: 1, max: 1_000_000 })));
  withSettings(command)
    .addHelpText(
      'after',
      examples(
        'reeve namespaces limit images --tasks 100000 --workers 20',
        'reeve namespaces limit images --bytes none',
      ),
    )
    .action((name: string, raw: RawLimitNamespace, self: Command) =>
      act(self, async (context) => (await import('./change-namespaces.ts')).limitNamespace(context, name, raw)),
    );
}

const mebibytes = memoryWithin({ min: 1, max: 1_000_000_000 });
const bytes = (text: string) => mebibytes(text) * MEBIBYTE;

/** Parses a limit; "none" removes it. Commander would turn a null into an empty string. */
function limitOrNone(parse: (text: string) => number): (text: string) => number | 'none' {
  return (text) => (text === 'none' ? text : parse(text));
}

function addDelete(namespaces: Command, act: Act): void {
  const command = namespaces
    .command('delete')
    .description('Delete a namespace and all its data. Its tasks must be finished. Prompts for confirmation.')
    .addArgument(nameArgument('namespace', '<name>', 'Namespace name').argParser(namespaceName))
    .option('--confirm <name>', 'Confirm with the namespace name instead of prompting');
  withSettings(command)
    .addHelpText('after', examples('reeve namespaces delete images', 'reeve namespaces delete images --confirm images'))
    .action((name: string, raw: RawDeleteNamespace, self: Command) =>
      act(self, async (context) => (await import('./change-namespaces.ts')).deleteNamespace(context, name, raw)),
    );
}
