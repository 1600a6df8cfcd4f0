import type { Command } from 'commander';
import { nameArgument } from '../../completion/name-kinds.ts';
import { memoryWithin } from '../../input/memory.ts';
import { namespaceName } from '../../input/names.ts';
import { wholeNumber } from '../../input/numbers.ts';
import { withSettings } from '../../settings.ts';
import { type Act, examples } from '../action.ts';
import type { RawDeleteNamespace, RawLimitNamespace } from './change-namespaces.ts';

/** `reeve namespaces …`: tasks, workers and all else of one team, apart from those of others. */
export function addNamespaces(program: Command, act: Act): void {
  const namespaces = program
    .command('namespaces')
    .summary('keep the tasks of several teams apart')
    .description('Each namespace has tasks, workers, schedules and all else of its own. Masters serve all of them.');
  const create = namespaces
    .command('create')
    .description('Makes a namespace. The same again changes nothing.')
    .argument('<name>', 'letters, digits, ".", "_" and "-"', namespaceName);
  withSettings(create)
    .addHelpText('after', examples('reeve namespaces create images', 'reeve -n images submit --wait -- echo hello'))
    .action((name: string, _raw, self: Command) =>
      act(self, async (context) => (await import('./change-namespaces.ts')).createNamespace(context, name)),
    );
  withSettings(namespaces.command('list').description('Lists the namespaces, who leads them and who stands by.'))
    .addHelpText('after', examples('reeve namespaces list', 'reeve namespaces list --json | jq .name'))
    .action((_raw, self: Command) =>
      act(self, async (context) => (await import('./show-namespaces.ts')).listNamespaces(context)),
    );
  withSettings(
    namespaces
      .command('get')
      .description('Shows one namespace.')
      .addArgument(nameArgument('namespace', '<name>').argParser(namespaceName)),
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
    .description('Bounds how much a namespace may have. What is not named stays as it is; "none" takes a bound away.')
    .addArgument(nameArgument('namespace', '<name>').argParser(namespaceName))
    .option('--tasks <number>', 'tasks that wait or run', bound(wholeNumber({ min: 1, max: 1_000_000_000 })))
    .option('--bytes <amount>', 'all that it holds, such as 2G', bound(bytes))
    .option('--workers <number>', 'workers', bound(wholeNumber({ min: 1, max: 1_000_000 })));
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

const MEBIBYTE = 1024 * 1024;
const mebibytes = memoryWithin({ min: 1, max: 1_000_000_000 });
const bytes = (text: string) => mebibytes(text) * MEBIBYTE;

/** The value of an option that sets a bound, or takes it away. */
function bound(parse: (text: string) => number): (text: string) => number | null {
  return (text) => (text === 'none' ? null : parse(text));
}

function addDelete(namespaces: Command, act: Act): void {
  const command = namespaces
    .command('delete')
    .description('Deletes a namespace with all that it holds, once its tasks are finished. It asks for the name again.')
    .addArgument(nameArgument('namespace', '<name>').argParser(namespaceName))
    .option('--confirm <name>', 'the name again, for scripts: nothing is asked');
  withSettings(command)
    .addHelpText('after', examples('reeve namespaces delete images', 'reeve namespaces delete images --confirm images'))
    .action((name: string, raw: RawDeleteNamespace, self: Command) =>
      act(self, async (context) => (await import('./change-namespaces.ts')).deleteNamespace(context, name, raw)),
    );
}
