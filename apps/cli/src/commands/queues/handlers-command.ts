import { quote, usageError } from '@reeve/command/cli-error';
import { optionValue } from '@reeve/command/input/option-value';
import { nameArgument } from '@reeve/command/name-kinds';
import { withSettings } from '@reeve/command/settings';
import type { Command } from 'commander';
import { type Act, examples } from '../action.ts';
import type { RawHandlerSettings } from './handlers-actions.ts';
import type { RawPause } from './pause-actions.ts';
import { withRateOptions } from './rate-options.ts';

/** The percent sign is required, because a bare 1 could mean 1% or 100%. */
const failurePercent = optionValue((text): number | 'none' => {
  if (text.trim().toLowerCase() === 'none') return 'none';
  const percent = Number(/^\s*(\d+(?:\.\d+)?)\s*%\s*$/.exec(text)?.[1]);
  if (percent >= 1 && percent <= 100) return percent;
  throw usageError(`Invalid failure rate ${quote(text)}`, 'Use 1% to 100%. With 100%, the handler is never reported.');
});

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
    .description('Set the rate limit or the maximum failure rate of handlers, across all queues and workers.')
    .addArgument(nameArgument('handler', '<handlers...>', 'Handler names'));
  withRateOptions(set).option(
    '--max-failure-rate <percent>',
    'Share of failed tasks above which the handler is reported as failing; 100% never reports it, and "none" restores 10%',
    failurePercent,
  );
  withSettings(set)
    .addHelpText(
      'after',
      examples(
        'reeve handlers set geocode --rate 5/s',
        'reeve handlers set geocode --rate none',
        'reeve handlers set probe --max-failure-rate 80%',
      ),
    )
    .action((names: readonly string[], raw: RawHandlerSettings, self: Command) =>
      act(self, async (context) => (await import('./handlers-actions.ts')).setHandlers(context, names, raw)),
    );
  addSensitive(handlers, act);
}

function addSensitive(handlers: Command, act: Act): void {
  withSettings(handlers.command('sensitive').description('List the sensitive paths that workers have declared.'))
    .addHelpText('after', examples('reeve handlers sensitive'))
    .action((_raw, self: Command) =>
      act(self, async (context) => (await import('../tasks/sensitive-actions.ts')).listSensitive(context)),
    );
  const unmask = handlers
    .command('unmask')
    .description(
      'Remove sensitive paths of a handler, so that the console shows their values, also in earlier tasks. A worker that still declares a path adds it again when it connects.',
    )
    .addArgument(nameArgument('handler', '<handler>', 'Handler name'))
    .argument('<paths...>', 'Paths to remove');
  withSettings(unmask)
    .addHelpText('after', examples('reeve handlers unmask charge user.email'))
    .action((handler: string, paths: readonly string[], _raw, self: Command) =>
      act(self, async (context) => (await import('../tasks/sensitive-actions.ts')).unmask(context, handler, paths)),
    );
}
