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
    .addOption(nameOption('task_queue', '-q, --queue <name>', 'Queue to submit to (default: "default")'))
    .option(
      '--priority <number>',
      `Priority from ${-PRIORITY_MAX} to ${PRIORITY_MAX}; higher goes first (default: 0)`,
      wholeNumber({ min: -PRIORITY_MAX, max: PRIORITY_MAX }),
    )
    .option('--timeout <duration>', 'Timeout per attempt (default: none)', duration)
    .option(
      '--retries <number>',
      'Number of retries after a failure (default: 0)',
      wholeNumber({ min: 0, max: RETRIES_MAX }),
    )
    .option('--backoff <duration>', 'Delay before the first retry; doubles each time, up to 1m (default: 1s)', duration)
    .option('--on <name=value>', 'Run only on workers with this label, such as zone=a (repeatable)', addOnce)
    .option(
      '--memory <amount>',
      'Run only on workers that offer this much memory per task, such as 2G',
      memoryWithin({ min: 1, max: MEMORY_MB_MAX }),
    )
    .option('--tag <name=value>', 'Searchable tag, such as customer=42 (repeatable)', addTag)
    .option('--notify <url>', 'Signed webhook to call when the task finishes; requires a running console')
    .option('--once', 'Run at most once; the task ends as "lost" if its worker dies')
    .option(
      '--key <family:value>',
      'Concurrency key; tasks with the same "serial:…" key run one at a time (repeatable, up to 4)',
      (key: string, before: readonly string[] = []) => [...before, key],
    );
  return withUniqueOptions(told);
}

/** Adds the options of a task that is submitted once. */
export function withOwnTimeAndId(command: Command): Command {
  return command
    .option('--delay <duration>', 'Delay before the task can start, such as 30s', duration)
    .option('--id <id>', 'Task id (UUIDv7); submitting the same id again has no effect')
    .addOption(nameOption('task', '--retry-of <id>', 'Mark the task as an edited rerun of this task'));
}

/** What the options mean to the SDK. */
export function submitOptionsOf(raw: RawTaskOptions): SubmitOptions {
  if (raw.once === true && (raw.retries ?? 0) > 0) throw usageError('--once cannot be combined with --retries');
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
