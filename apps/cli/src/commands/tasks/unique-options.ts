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
    .option('--unique <key>', 'submit it only if no task of this handler with the same key is unfinished')
    .addOption(
      new Option(
        '--unique-then <what>',
        'if there is one: join it, which prints its id; refuse; or replace it, if no worker has it yet (default: join)',
      ).choices(UNIQUE_THENS),
    )
    .option(
      '--unique-within <duration>',
      'with replace and --delay: start at the latest so long after the first that was replaced',
      duration,
    )
    .addOption(
      new Option(
        '--unique-while <state>',
        'keep the key while the task is unfinished, or only while it is waiting for a worker (default: unfinished)',
      ).choices(UNIQUE_WHILES),
    )
    .option('--unique-for <duration>', 'keep the key for at least so long, however soon the task is finished', duration)
    .addOption(
      new Option('--unique-scope <scope>', 'among which tasks the key is unique (default: handler)').choices(
        UNIQUE_SCOPES,
      ),
    );
}

/** What the options mean to the SDK. */
export function uniqueOptionsOf(raw: RawUnique): Pick<SubmitOptions, 'unique'> {
  const { unique: key, uniqueThen, uniqueWithin, uniqueWhile, uniqueFor, uniqueScope } = raw;
  if (key === undefined) {
    if (UNIQUE_OPTIONS.every((name) => raw[name] === undefined)) return {};
    throw usageError('there is no unique key', 'Name it with --unique.');
  }
  if (uniqueWithin !== undefined && uniqueThen !== 'replace')
    throw usageError('--unique-within is for tasks that replace others', 'Add --unique-then replace.');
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
