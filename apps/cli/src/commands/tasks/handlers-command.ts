import type { Command } from 'commander';
import { nameArgument } from '../../completion/name-kinds.ts';
import { withSettings } from '../../settings.ts';
import { type Act, examples } from '../action.ts';
import type { RawPause } from './pause-actions.ts';

/** `reeve handlers …`: the functions that run tasks. */
export function addHandlers(program: Command, act: Act): void {
  const handlers = program
    .command('handlers')
    .summary('pause the handlers of tasks')
    .description('Handlers: the functions that workers run tasks with.');
  withSettings(
    handlers.command('list').description('Lists the handlers that workers have loaded, and those that are paused.'),
  )
    .addHelpText('after', examples('reeve handlers list'))
    .action((_raw, self: Command) =>
      act(self, async (context) => (await import('./handlers-actions.ts')).listHandlers(context)),
    );
  const pause = handlers
    .command('pause')
    .description('Starts no task for these handlers any more. Running tasks go on, and new ones may be submitted.')
    .addArgument(nameArgument('handler', '<handlers...>', 'their names'))
    .option('-m, --reason <text>', 'why, for those who ask later');
  withSettings(pause)
    .addHelpText('after', examples("reeve handlers pause resize -m 'a bad release'"))
    .action((names: readonly string[], raw: RawPause, self: Command) =>
      act(self, async (context) => (await import('./handlers-actions.ts')).pauseHandlers(context, names, raw)),
    );
  withSettings(
    handlers
      .command('resume')
      .description('Starts tasks for these handlers again.')
      .addArgument(nameArgument('handler', '<handlers...>', 'their names')),
  )
    .addHelpText('after', examples('reeve handlers resume resize'))
    .action((names: readonly string[], _raw, self: Command) =>
      act(self, async (context) =>
        (await import('./pause-actions.ts')).resumeEach(
          context,
          names.map((handler) => ({ handler })),
        ),
      ),
    );
}
