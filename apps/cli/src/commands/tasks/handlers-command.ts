import type { Command } from 'commander';
import { nameArgument } from '../../completion/name-kinds.ts';
import { withSettings } from '../../settings.ts';
import { type Act, examples } from '../action.ts';
import type { RawPause } from './pause-actions.ts';
import { type RawRate, withRateOptions } from './rate-options.ts';

export function addHandlers(program: Command, act: Act): void {
  const handlers = program
    .command('handlers')
    .summary('List, pause and limit handlers')
    .description('Manage handlers, the functions that workers call to run tasks.');
  withSettings(handlers.command('list').description('List loaded, paused and rate-limited handlers.'))
    .addHelpText('after', examples('reeve handlers list'))
    .action((_raw, self: Command) =>
      act(self, async (context) => (await import('./handlers-actions.ts')).listHandlers(context)),
    );
  const pause = handlers
    .command('pause')
    .description(
      'Stop starting tasks for these handlers. Running tasks continue, and new tasks can still be submitted.',
    )
    .addArgument(nameArgument('handler', '<handlers...>', 'Handler names'))
    .option('-m, --reason <text>', 'Reason to record with the change');
  withSettings(pause)
    .addHelpText('after', examples("reeve handlers pause resize -m 'a bad release'"))
    .action((names: readonly string[], raw: RawPause, self: Command) =>
      act(self, async (context) => (await import('./handlers-actions.ts')).pauseHandlers(context, names, raw)),
    );
  withSettings(
    handlers
      .command('resume')
      .description('Resume paused handlers.')
      .addArgument(nameArgument('handler', '<handlers...>', 'Handler names')),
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
  const set = handlers
    .command('set')
    .description('Set the rate limit of handlers, across all queues and workers.')
    .addArgument(nameArgument('handler', '<handlers...>', 'Handler names'));
  withSettings(withRateOptions(set))
    .addHelpText('after', examples('reeve handlers set geocode --rate 5/s', 'reeve handlers set geocode --rate none'))
    .action((names: readonly string[], raw: RawRate, self: Command) =>
      act(self, async (context) => (await import('./handlers-actions.ts')).setHandlers(context, names, raw)),
    );
}
