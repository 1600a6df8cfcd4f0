import { duration } from '@reeve/command/input/duration';
import { wholeNumber } from '@reeve/command/input/numbers';
import type { CliCommand } from '../action.ts';
import { withSessionOptions } from './lock-options.ts';
import type { RawPut } from './queue-put.ts';

const priority = wholeNumber({ min: 0, max: 999 });
const count = wholeNumber({ min: 1, max: 1_000_000 });

/** `reeve queue`: the queue recipe for raw items. */
export function addQueue(program: CliCommand): void {
  const queue = program
    .command('queue')
    .summary('Enqueue and dequeue raw items')
    .description(
      'Use a distributed queue of raw items. Each item goes to one consumer and is requeued if that consumer ' +
        'fails. For task queues, see "reeve queues".',
    );
  addPut(queue);
  addTake(queue);
  queue
    .command('ls')
    .summary('List queues or the items in a queue')
    .description('List all queues, or the items in one queue in delivery order.')
    .nameArgument('queues', '[name]', 'Queue name')
    .option('--limit <count>', 'Maximum number of items to list (default: 100)', count)
    .examples('reeve queue ls', 'reeve queue ls mails', 'reeve queue ls --json mails')
    .load(async () => (await import('./queue-inspect.ts')).listQueue);
  queue
    .command('stats')
    .summary('Show queue statistics')
    .description('Show the item counts of a queue and the number of waiting clients.')
    .nameArgument('queues', '<name>', 'Queue name')
    .examples('reeve queue stats mails', 'reeve queue stats --json mails')
    .load(async () => (await import('./queue-inspect.ts')).showQueueStats);
}

function addPut(queue: CliCommand): void {
  queue
    .command('put')
    .summary('Enqueue items')
    .description(
      'Enqueue each DATA argument as an item of up to 1,000,000 bytes: literal text, @FILE, or - for standard input.',
    )
    .nameArgument('queues', '<name>', 'Queue name; created if missing')
    .argument('[data...]', 'Items (default: standard input)')
    .option('--lines', 'Enqueue each line of standard input as an item')
    .option('--priority <number>', 'Priority from 0 to 999; lower goes first (default: 100)', priority)
    .option('--delay <duration>', 'Delay before the item becomes available, such as 30s', duration)
    .option('--limit <count>', 'Wait while the queue already holds this many items', count)
    .option('-t, --timeout <duration>', 'Maximum time to wait; exits with 124 on timeout', duration)
    .option('-n, --try', 'Exit with 5 instead of waiting if the queue is full')
    .examples(
      'reeve queue put mails "to: ada"',
      'reeve queue put --delay 10m reminders "stand up"',
      'make-report | reeve queue put --priority 1 reports -',
      'find . -name "*.png" | reeve queue put --lines pictures',
    )
    .run(async (context, name: string, data: readonly string[], raw: RawPut) =>
      (await import('./queue-put.ts')).putIntoQueue(context, { name, data, raw }),
    );
}

function addTake(queue: CliCommand): void {
  queue
    .command('take')
    .summary('Dequeue items')
    .description(
      'Wait for an item and print it, or pipe it to COMMAND. The item is acknowledged if COMMAND exits with 0, ' +
        'and requeued if COMMAND fails or this process dies. COMMAND receives REEVE_ITEM, REEVE_ATTEMPT and ' +
        'REEVE_FENCE in its environment.',
    )
    .usage('[options] NAME [-- COMMAND [ARG…]]')
    .nameArgument('queues', '<name>', 'Queue name; created if missing')
    .option('--count <count>', 'Number of items to take, one at a time (default: 1)', count)
    .option('-f, --follow', 'Keep taking items until interrupted, even if COMMAND fails')
    .option('-t, --timeout <duration>', 'Maximum time to wait for each item; exits with 124 on timeout', duration)
    .option('-n, --try', 'Fail immediately if the queue is empty')
    .option('--raw', 'Print items without a trailing newline')
    .option(
      '--attempts <count>',
      'Move an item to the dead-letter queue NAME.failed after this many failed attempts',
      count,
    )
    .with(withSessionOptions)
    .examples(
      'reeve queue take mails',
      'reeve queue take --try --raw reports > report.pdf',
      'reeve queue take --follow --attempts 5 mails -- ./send.sh',
    )
    .load(async () => (await import('./queue-take.ts')).takeFromQueue);
}
