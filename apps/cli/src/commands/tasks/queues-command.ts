import type { Command } from 'commander';
import { duration } from '../../input/duration.ts';
import { queueName } from '../../input/names.ts';
import { wholeNumber } from '../../input/numbers.ts';
import { withSettings } from '../../settings.ts';
import { type Act, examples } from '../action.ts';
import type { RawPause } from './pause-actions.ts';
import type { RawSet } from './queues-actions.ts';

/** `reeve queues …`: the queues in which tasks wait. Those of items are `reeve queue`. */
export function addQueuesOfTasks(program: Command, act: Act): void {
  const queues = program
    .command('queues')
    .summary('pause and limit the queues in which tasks wait')
    .description('Queues in which tasks wait. Queues of items for programs are "reeve queue".');
  withSettings(
    queues.command('list').description('Lists the queues with open tasks, and those that something was set for.'),
  )
    .addHelpText('after', examples('reeve queues list'))
    .action((_raw, self: Command) =>
      act(self, async (context) => (await import('./queues-actions.ts')).listQueues(context)),
    );
  const pause = queues
    .command('pause')
    .description('Gives no worker a task of these queues any more. Running tasks go on, and new ones may be submitted.')
    .argument('<queues...>', 'their names', addQueue)
    .option('-m, --reason <text>', 'why, for those who ask later');
  withSettings(pause)
    .addHelpText('after', examples("reeve queues pause images -m 'disk full'"))
    .action((names: readonly string[], raw: RawPause, self: Command) =>
      act(self, async (context) => (await import('./pause-actions.ts')).pauseEach(context, queuesOf(names), raw)),
    );
  withSettings(
    queues.command('resume').description('Lets queues go on.').argument('<queues...>', 'their names', addQueue),
  )
    .addHelpText('after', examples('reeve queues resume images'))
    .action((names: readonly string[], _raw, self: Command) =>
      act(self, async (context) => (await import('./pause-actions.ts')).resumeEach(context, queuesOf(names))),
    );
  addSet(queues, act);
}

const LIMIT_MAX = 1_000_000;

function addSet(queues: Command, act: Act): void {
  const set = queues
    .command('set')
    .summary('limit queues, and say when they are late')
    .description('Says how many tasks of these queues run at the same time, and how long the oldest may wait.')
    .argument('<queues...>', 'their names', addQueue)
    .option('--limit <number>', 'so many tasks at a time; "none": any', orNone(wholeNumber({ min: 0, max: LIMIT_MAX })))
    .option(
      '--late <duration>',
      'longer than this, and the console tells it as a problem; "none": 5m, as for any queue',
      orNone(duration),
    );
  withSettings(set)
    .addHelpText(
      'after',
      examples('reeve queues set images --limit 10 --late 30s', 'reeve queues set images --late none'),
    )
    .action((names: readonly string[], raw: RawSet, self: Command) =>
      act(self, async (context) => (await import('./queues-actions.ts')).setQueues(context, names, raw)),
    );
}

function orNone(parse: (text: string) => number): (text: string) => number | 'none' {
  return (text) => (text === 'none' ? text : parse(text));
}

function queuesOf(names: readonly string[]) {
  return names.map((queue) => ({ queue }));
}

function addQueue(text: string, before: readonly string[] = []): readonly string[] {
  return [...before, queueName(text)];
}
