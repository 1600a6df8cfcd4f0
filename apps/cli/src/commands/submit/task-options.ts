import { usageError } from '@reeve/command/cli-error';
import { deadlineDuration, delayDuration, duration } from '@reeve/command/input/duration';
import { memoryWithin } from '@reeve/command/input/memory';
import { wholeNumber } from '@reeve/command/input/numbers';
import { repeatable } from '@reeve/command/input/option-value';
import { nameOption } from '@reeve/command/name-kinds';
import type { SubmitOptions, TaskOptions } from '@reeve/sdk';
import { TASK_OPTIONS } from '@reeve/sdk-core/options/task-options';
import { toGivenResources } from '@reeve/tasks/resources';
import { FAN_OUT_ITEMS_MAX, MEMORY_MB_MAX, PRIORITY_MAX, RETRIES_MAX } from '@reeve/tasks/task';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { addCost } from '../../input/cost.ts';
import { addOnce, addTag, type Pairs } from '../../input/pairs.ts';
import { addNeed } from '../../input/resources.ts';
import { type Retain, retainOption } from '../../input/retain.ts';
import { debounceFlags, type RawDebounce, toDebounceOptions } from './debounce-options.ts';
import { type RawUnique, toUniqueOptions, uniqueFlags } from './unique-options.ts';

/** Parsed task flags. */
export interface RawTaskOptions extends RawUnique, RawDebounce {
  readonly id?: string;
  readonly queue?: string;
  readonly priority?: number;
  readonly fairnessKey?: string;
  readonly delay?: number;
  readonly runAt?: string;
  readonly timeout?: number;
  readonly startWithin?: number;
  readonly deadline?: number;
  readonly retries?: number;
  readonly backoff?: number;
  readonly backoffMax?: number;
  readonly once?: true;
  readonly key?: readonly string[];
  readonly keepOrder?: boolean;
  readonly cost?: Readonly<Record<string, number>>;
  readonly on?: Pairs;
  readonly memory?: number;
  readonly needs?: Readonly<Record<string, number>>;
  readonly shards?: number;
  readonly shard?: TaskOptions['shard'];
  readonly eachHost?: true;
  readonly parallel?: number;
  readonly tag?: Pairs;
  readonly sensitive?: readonly string[];
  readonly encryptionKeyId?: string;
  readonly retain?: Retain;
  readonly notify?: string;
  readonly retryOf?: string;
}

/** How the command line sets one task option. */
interface TaskFlags<Value> {
  readonly flags: () => readonly Option[];
  readonly value: (raw: RawTaskOptions) => Value | undefined;
}

/** A task option that takes the parsed value of one flag. */
function flag<T = string>(names: string, description: string, parse?: (text: string, previous: T) => T): TaskFlags<T> {
  const create = () => new Option(names, description);
  return {
    flags: () => [parse === undefined ? create() : create().argParser(parse)],
    value: (raw) => raw[create().attributeName() as keyof RawTaskOptions] as T | undefined,
  };
}

function parseShard(text: string): TaskOptions['shard'] {
  const [, index, count] = /^(\d+)\/(\d+)$/.exec(text.trim()) ?? [];
  if (index !== undefined) return { index: Number(index), count: Number(count) };
  throw new InvalidArgumentError('Expected INDEX/COUNT, such as 3/64. To run all shards, use --shards.');
}

/** The flags of each task option. */
const TASK_FLAGS = {
  queue: {
    flags: () => [nameOption('task_queue', '-q, --queue <name>', 'Queue to submit to (default: "default")')],
    value: (raw) => raw.queue,
  },
  priority: flag(
    '--priority <number>',
    `Priority from ${-PRIORITY_MAX} to ${PRIORITY_MAX}; higher goes first (default: 0)`,
    wholeNumber({ min: -PRIORITY_MAX, max: PRIORITY_MAX }),
  ),
  fairnessKey: flag('--fairness-key <tenant>', 'Tenant for fair scheduling; tenants share the slots by weight'),
  delayMs: flag('--delay <duration>', 'Delay before the task can start, such as 30s', delayDuration),
  runAt: flag('--run-at <time>', 'Earliest start, such as 2030-01-31T09:00:00+01:00'),
  timeoutMs: flag('--timeout <duration>', 'Timeout per attempt (default: none)', duration),
  startWithinMs: flag(
    '--start-within <duration>',
    'End as "expired" unless the task starts within this time after it is due',
    deadlineDuration,
  ),
  deadlineMs: flag(
    '--deadline <duration>',
    'Cancel the task unless it finishes within this time after it is due, retries included',
    deadlineDuration,
  ),
  retries: flag(
    '--retries <number>',
    'Number of retries after a failure (default: 0)',
    wholeNumber({ min: 0, max: RETRIES_MAX }),
  ),
  backoffMs: flag('--backoff <duration>', 'Delay before the first retry; doubles each time (default: 1s)', duration),
  backoffMaxMs: flag('--backoff-max <duration>', 'Maximum delay between retries (default: 1m)', duration),
  repeat: {
    ...flag('--once', 'Run at most once; the task ends as "lost" if its worker dies'),
    value: (raw) => (raw.once === true ? 'once' : undefined),
  },
  on: flag('--on <name=value>', 'Run only on workers with this label, such as zone=a (can be repeated)', addOnce),
  memoryMb: flag(
    '--memory <amount>',
    'Run only on workers that offer this much memory per task, such as 2G',
    memoryWithin({ min: 1, max: MEMORY_MB_MAX }),
  ),
  needs: {
    ...flag(
      '--needs <name=amount>',
      'Resource to hold while the task runs, such as cpu=4, memory=16G or gpu=1 (can be repeated)',
      addNeed,
    ),
    value: (raw) => raw.needs && toGivenResources(raw.needs),
  },
  shards: flag(
    '--shards <number>',
    'Run once per shard; see context.shard, or REEVE_SHARD_INDEX and REEVE_SHARD_COUNT',
    wholeNumber({ min: 1, max: FAN_OUT_ITEMS_MAX }),
  ),
  shard: flag('--shard <index/count>', 'Run only one shard, such as 3/64; the index counts from 0', parseShard),
  eachHost: flag<true>('--each-host', 'Run once on each host that has a suitable worker'),
  parallel: flag(
    '--parallel <number>',
    'Maximum number of shards or hosts that run concurrently (default: 100 shards, or all hosts)',
    wholeNumber({ min: 1, max: FAN_OUT_ITEMS_MAX }),
  ),
  tags: flag('--tag <name=value>', 'Searchable tag, such as customer=42 (can be repeated)', addTag),
  sensitive: flag(
    '--sensitive <path>',
    'Path in the payload and result that the console masks, such as user.email (can be repeated)',
    repeatable(String),
  ),
  encryptionKeyId: flag('--encryption-key-id <id>', 'Key that encrypts the task (default: $REEVE_ENCRYPTION_KEY_ID)'),
  retain: { flags: () => [retainOption()], value: (raw) => raw.retain },
  notify: flag('--notify <url>', 'Signed webhook to call when the task finishes; requires a running console'),
  keys: flag(
    '--key <family:value>',
    'Concurrency key; tasks with the same "serial:…" key run one at a time (can be repeated, up to 4)',
    repeatable(String),
  ),
  keepOrder: {
    flags: () => [
      new Option('--keep-order', 'Keep later tasks with the same "serial:…" key waiting during retries (default)'),
      new Option('--no-keep-order', 'Let later tasks with the same "serial:…" key pass during retries'),
    ],
    value: (raw) => raw.keepOrder,
  },
  cost: flag('--cost <key=number>', "Amount taken from the key's rate limit (default: 1; can be repeated)", addCost),
  unique: { flags: uniqueFlags, value: toUniqueOptions },
  debounce: { flags: debounceFlags, value: toDebounceOptions },
  id: flag('--id <id>', 'Task id (UUIDv7); submitting the same id again has no effect'),
  retryOf: {
    flags: () => [nameOption('task', '--retry-of <id>', 'Mark the task as an edited rerun of this task')],
    value: (raw) => raw.retryOf,
  },
  // The CLI starts no spans, so there is no trace to continue.
  trace: { flags: () => [], value: () => undefined },
} satisfies { readonly [Name in keyof Required<TaskOptions>]: TaskFlags<TaskOptions[Name]> };

const allFlags: readonly (readonly [string, TaskFlags<unknown>])[] = Object.entries(TASK_FLAGS);

export function submitFlags(): readonly Option[] {
  return allFlags.flatMap(([, { flags }]) => flags());
}

/** Adds the flags of the task options that a schedule can set. */
export function withTaskOptions(command: Command): Command {
  for (const [name, { flags }] of allFlags) {
    if (TASK_OPTIONS[name as keyof TaskOptions].scope !== 'submit')
      for (const option of flags()) command.addOption(option);
  }
  return command;
}

/** Converts the parsed flags to the SDK's options. @throws CliError `usage` */
export function toSubmitOptions(raw: RawTaskOptions): SubmitOptions {
  if (raw.once === true && (raw.retries ?? 0) > 0) throw usageError('--once cannot be combined with --retries');
  if (raw.shards !== undefined && raw.eachHost) throw usageError('--shards cannot be combined with --each-host');
  if (raw.parallel !== undefined && raw.shards === undefined && !raw.eachHost)
    throw usageError('--parallel requires --shards or --each-host', 'To limit other tasks, use --key.');
  const values = allFlags.map(([name, { value }]) => [name, value(raw)] as const);
  return Object.fromEntries(values.filter(([, value]) => value !== undefined));
}
