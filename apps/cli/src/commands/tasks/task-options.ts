import type { SubmitOptions } from '@reeve/sdk';
import { MEMORY_MB_MAX, PRIORITY_MAX, RETRIES_MAX } from '@reeve/tasks/task';
import type { Command } from 'commander';
import { usageError } from '../../cli-error.ts';
import { nameOption } from '../../completion/name-kinds.ts';
import { duration } from '../../input/duration.ts';
import { memoryWithin } from '../../input/memory.ts';
import { wholeNumber } from '../../input/numbers.ts';
import { addOnce, addTag, type Pairs } from '../../input/pairs.ts';
import { type RawUnique, uniqueOptionsOf, withUniqueOptions } from './unique-options.ts';

/** When, where and how often, as commander gives it. */
export interface RawTaskOptions extends RawUnique {
  readonly id?: string;
  readonly queue?: string;
  readonly priority?: number;
  readonly delay?: number;
  readonly timeout?: number;
  readonly retries?: number;
  readonly backoff?: number;
  readonly once?: true;
  readonly key?: readonly string[];
  readonly on?: Pairs;
  readonly memory?: number;
  readonly tag?: Pairs;
  readonly notify?: string;
  readonly retryOf?: string;
}

/** Adds the options that say where and how often a task runs. */
export function withTaskOptions(command: Command): Command {
  const told = command
    .addOption(nameOption('task_queue', '-q, --queue <name>', 'queue to wait in (default: "default")'))
    .option(
      '--priority <number>',
      `higher goes first, ${-PRIORITY_MAX} to ${PRIORITY_MAX} (default: 0)`,
      wholeNumber({ min: -PRIORITY_MAX, max: PRIORITY_MAX }),
    )
    .option('--timeout <duration>', 'the most time that one attempt may take (default: no limit)', duration)
    .option(
      '--retries <number>',
      'try again so often after a failure (default: 0)',
      wholeNumber({ min: 0, max: RETRIES_MAX }),
    )
    .option(
      '--backoff <duration>',
      'wait before the first retry; doubles each time, up to a minute (default: 1s)',
      duration,
    )
    .option('--on <name=value>', 'only on workers with this label, such as zone=a; may be repeated', addOnce)
    .option(
      '--memory <amount>',
      'only on workers that offer each task so much memory, such as 2G',
      memoryWithin({ min: 1, max: MEMORY_MB_MAX }),
    )
    .option('--tag <name=value>', 'find it by this, such as customer=42; may be repeated', addTag)
    .option('--notify <url>', 'tell this address when it has ended, by a signed webhook; a console delivers it')
    .option('--once', 'never start it twice, whatever happens: it ends "lost" if its worker is lost')
    .option(
      '--key <family:value>',
      'limit how many tasks with this key run at the same time; "serial:…" admits one. Up to 4 times',
      (key: string, before: readonly string[] = []) => [...before, key],
    );
  return withUniqueOptions(told);
}

/** Adds the options of a task that is submitted once. */
export function withOwnTimeAndId(command: Command): Command {
  return command
    .option('--delay <duration>', 'do not start before this time has passed, such as 30s', duration)
    .option('--id <id>', 'a task id of your own (UUID version 7): submitting it again changes nothing')
    .addOption(nameOption('task', '--retry-of <id>', 'the task that this one repeats, with changes'));
}

/** What the options mean to the SDK. */
export function submitOptionsOf(raw: RawTaskOptions): SubmitOptions {
  if (raw.once === true && (raw.retries ?? 0) > 0) throw usageError('--once and --retries contradict each other');
  return {
    ...(raw.id === undefined ? {} : { id: raw.id }),
    ...(raw.queue === undefined ? {} : { queue: raw.queue }),
    ...(raw.priority === undefined ? {} : { priority: raw.priority }),
    ...(raw.delay === undefined ? {} : { delayMs: raw.delay }),
    ...(raw.timeout === undefined ? {} : { timeoutMs: raw.timeout }),
    ...(raw.retries === undefined ? {} : { retries: raw.retries }),
    ...(raw.backoff === undefined ? {} : { backoffMs: raw.backoff }),
    ...(raw.key === undefined ? {} : { keys: raw.key }),
    ...uniqueOptionsOf(raw),
    ...(raw.on === undefined ? {} : { on: raw.on }),
    ...(raw.memory === undefined ? {} : { memoryMb: raw.memory }),
    ...(raw.tag === undefined ? {} : { tags: raw.tag }),
    ...(raw.notify === undefined ? {} : { notify: raw.notify }),
    ...(raw.retryOf === undefined ? {} : { retryOf: raw.retryOf }),
    ...(raw.once === true ? { repeat: 'once' } : {}),
  };
}
