import { quote, usageError } from '@reeve/command/cli-error';
import { optionValue } from '@reeve/command/input/option-value';
import type { CliCommand } from '../action.ts';
import { withRateOptions } from './rate-options.ts';

/** The percent sign is required, because a bare 1 could mean 1% or 100%. */
const failurePercent = optionValue((text): number | 'none' => {
  if (text.trim().toLowerCase() === 'none') return 'none';
  const percent = Number(/^\s*(\d+(?:\.\d+)?)\s*%\s*$/.exec(text)?.[1]);
  if (percent >= 1 && percent <= 100) return percent;
  throw usageError(`Invalid failure rate ${quote(text)}`, 'Use 1% to 100%. With 100%, the handler is never reported.');
});

export function addHandlers(program: CliCommand): void {
  const handlers = program
    .command('handlers')
    .summary('List, pause and limit handlers')
    .description('Manage handlers, the functions that workers call to run tasks.');
  handlers
    .command('list')
    .description('List loaded, paused and rate-limited handlers.')
    .examples('reeve handlers list')
    .load(async () => (await import('./handlers-actions.ts')).listHandlers);
  handlers
    .command('pause')
    .description(
      'Stop starting tasks for these handlers. Running tasks continue, and new tasks can still be submitted.',
    )
    .nameArgument('handler', '<handlers...>', 'Handler names')
    .option('-m, --reason <text>', 'Reason to record with the change')
    .examples("reeve handlers pause resize -m 'a bad release'")
    .load(async () => (await import('./handlers-actions.ts')).pauseHandlers);
  handlers
    .command('resume')
    .description('Resume paused handlers.')
    .nameArgument('handler', '<handlers...>', 'Handler names')
    .examples('reeve handlers resume resize')
    .run(async (context, names: readonly string[]) =>
      (await import('./pause-actions.ts')).resumeEach(
        context,
        names.map((handler) => ({ handler })),
      ),
    );
  handlers
    .command('set')
    .description('Set the rate limit or the maximum failure rate of handlers, across all queues and workers.')
    .nameArgument('handler', '<handlers...>', 'Handler names')
    .with(withRateOptions)
    .option(
      '--max-failure-rate <percent>',
      'Share of failed tasks above which the handler is reported as failing; 100% never reports it, and "none" restores 10%',
      failurePercent,
    )
    .examples(
      'reeve handlers set geocode --rate 5/s',
      'reeve handlers set geocode --rate none',
      'reeve handlers set probe --max-failure-rate 80%',
    )
    .load(async () => (await import('./handlers-actions.ts')).setHandlers);
  addSensitive(handlers);
}

function addSensitive(handlers: CliCommand): void {
  handlers
    .command('sensitive')
    .description('List the sensitive paths that workers have declared.')
    .examples('reeve handlers sensitive')
    .load(async () => (await import('../tasks/sensitive-actions.ts')).listSensitive);
  handlers
    .command('unmask')
    .description(
      'Remove sensitive paths of a handler, so that the console shows their values, also in earlier tasks. A worker that still declares a path adds it again when it connects.',
    )
    .nameArgument('handler', '<handler>', 'Handler name')
    .argument('<paths...>', 'Paths to remove')
    .examples('reeve handlers unmask charge user.email')
    .load(async () => (await import('../tasks/sensitive-actions.ts')).unmask);
}
