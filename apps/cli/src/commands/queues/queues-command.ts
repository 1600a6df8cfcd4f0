import { duration } from '@reeve/command/input/duration';
import { queueName } from '@reeve/command/input/names';
import { wholeNumber } from '@reeve/command/input/numbers';
import { repeatable } from '@reeve/command/input/option-value';
import type { CliCommand } from '../action.ts';
import type { RawPause } from './pause-actions.ts';
import { concurrencyLimit, orNone, withRateOptions } from './rate-options.ts';

/** `reeve queues`: task queues. `reeve queue` is the recipe for raw items. */
export function addTaskQueues(program: CliCommand): void {
  const queues = program
    .command('queues')
    .summary('List, pause and limit task queues')
    .description('Manage task queues. For queues of raw items, see "reeve queue".');
  queues
    .command('list')
    .description('List queues that have unfinished tasks or custom settings.')
    .option('-a, --all', 'Show more states, and include queues that have only finished tasks')
    .examples('reeve queues list')
    .load(async () => (await import('./queues-actions.ts')).listQueues);
  queues
    .command('pause')
    .description(
      'Stop assigning tasks from these queues. Running tasks continue, and new tasks can still be submitted.',
    )
    .argument('<queues...>', 'Queue names', repeatable(queueName))
    .option('-m, --reason <text>', 'Reason to record with the change')
    .examples("reeve queues pause images -m 'disk full'")
    .run(async (context, names: readonly string[], raw: RawPause) =>
      (await import('./pause-actions.ts')).pauseEach(context, toPauseTargets(names), raw),
    );
  queues
    .command('resume')
    .description('Resume paused queues.')
    .argument('<queues...>', 'Queue names', repeatable(queueName))
    .examples('reeve queues resume images')
    .run(async (context, names: readonly string[]) =>
      (await import('./pause-actions.ts')).resumeEach(context, toPauseTargets(names)),
    );
  addSet(queues);
}

function addSet(queues: CliCommand): void {
  queues
    .command('set')
    .summary('Set the limits and the latency threshold')
    .description(
      'Set the concurrency limit, the rate limit, the maximum backlog and the latency alert threshold of queues.',
    )
    .argument('<queues...>', 'Queue names', repeatable(queueName))
    .option('--limit <number>', 'Maximum number of concurrent tasks; "none" removes the limit', concurrencyLimit)
    .option(
      '--max-backlog <number>',
      'Refuse new tasks while this many are waiting; "none" removes the limit',
      orNone(wholeNumber({ min: 1, max: 1_000_000_000 })),
    )
    .option(
      '--late <duration>',
      'Report a problem when the oldest task has waited this long; "none" restores the default of 5m',
      orNone(duration),
    )
    .with(withRateOptions)
    .examples(
      'reeve queues set images --limit 10 --late 30s',
      'reeve queues set mail --rate 10/s --burst 1',
      'reeve queues set images --late none',
      'reeve queues set imports --max-backlog 50000',
    )
    .load(async () => (await import('./queues-actions.ts')).setQueues);
}

function toPauseTargets(names: readonly string[]) {
  return names.map((queue) => ({ queue }));
}
