import type { SubmitOptions, UniqueOptions, UniqueThen } from '@reeve/sdk';
import { type Command, Option } from 'commander';
import { usageError } from '../../cli-error.ts';
import { duration } from '../../input/duration.ts';

/** What a submit can do that finds its unique key taken. */
export const UNIQUE_THENS = ['join', 'refuse', 'replace'] as const satisfies readonly UniqueThen[];
/** How long a task can have its key. */
export const UNIQUE_WHILES = ['unfinished', 'waiting'] as const satisfies readonly UniqueOptions['while'][];
/** Among which tasks a key can be unique. */
export const UNIQUE_SCOPES = ['handler', 'all'] as const satisfies readonly UniqueOptions['scope'][];

/** The unique key of a task, as commander gives it. */
export interface RawUnique {
  readonly unique?: string;
  readonly uniqueThen?: UniqueThen;
  readonly uniqueWithin?: number;
  readonly uniqueWhile?: (typeof UNIQUE_WHILES)[number];
  readonly uniqueFor?: number;
  readonly uniqueScope?: (typeof UNIQUE_SCOPES)[number];
}

/** The names of these options, as commander gives them. */
export const UNIQUE_OPTIONS = [
  'unique',
  'uniqueThen',
  'uniqueWithin',
  'uniqueWhile',
  'uniqueFor',
  'uniqueScope',
] as const satisfies readonly (keyof RawUnique)[];

/** Adds the options that say of what there is to be one task at most. */
export function withUniqueOptions(command: Command): Command {
  return command
    .option(
      '--unique <key>',
      'Deduplication key; skip the submit if this handler has an unfinished task with the same key',
    )
    .addOption(
      new Option(
        '--unique-then <what>',
        'On a duplicate: join it and print its id, refuse, or replace it if it is still waiting (default: join)',
      ).choices(UNIQUE_THENS),
    )
    .option('--unique-within <duration>', 'Maximum debounce wait, with --unique-then replace and --delay', duration)
    .addOption(
      new Option(
        '--unique-while <state>',
        'Hold the key until the task finishes, or only while it is waiting (default: unfinished)',
      ).choices(UNIQUE_WHILES),
    )
    .option('--unique-for <duration>', 'Minimum time to hold the key, even after the task finishes', duration)
    .addOption(
      new Option('--unique-scope <scope>', 'Deduplicate per handler or across all tasks (default: handler)').choices(
        UNIQUE_SCOPES,
      ),
    );
}

/** What the options mean to the SDK. */
export function uniqueOptionsOf(raw: RawUnique): Pick<SubmitOptions, 'unique'> {
  const { unique: key, uniqueThen, uniqueWithin, uniqueWhile, uniqueFor, uniqueScope } = raw;
  if (key === undefined) {
    if (UNIQUE_OPTIONS.every((name) => raw[name] === undefined)) return {};
    throw usageError('The --unique-* options require a deduplication key', 'Add --unique KEY.');
  }
  if (uniqueWithin !== undefined && uniqueThen !== 'replace')
    throw usageError('--unique-within requires --unique-then replace', 'Add --unique-then replace.');
  return {
    unique: {
      key,
      // biome-ignore lint/suspicious/noThenProperty: the option has this name, and is never a function.
      ...(uniqueThen === undefined ? {} : { then: uniqueThen }),
      ...(uniqueWithin === undefined ? {} : { replaceWithinMs: uniqueWithin }),
      ...(uniqueWhile === undefined ? {} : { while: uniqueWhile }),
      ...(uniqueFor === undefined ? {} : { forMs: uniqueFor }),
      ...(uniqueScope === undefined ? {} : { scope: uniqueScope }),
    },
  };
}
