import { usageError } from '@reeve/command/cli-error';
import { duration } from '@reeve/command/input/duration';
import type { UniqueOptions, UniqueThen } from '@reeve/sdk';
import { Option } from 'commander';
import { defined } from '../../input/defined.ts';

const UNIQUE_THENS = ['join', 'refuse', 'replace'] as const satisfies readonly UniqueThen[];
const UNIQUE_WHILES = ['unfinished', 'waiting'] as const satisfies readonly UniqueOptions['while'][];
const UNIQUE_SCOPES = ['handler', 'all'] as const satisfies readonly UniqueOptions['scope'][];

/** Parsed deduplication flags. */
export interface RawUnique {
  readonly unique?: string;
  readonly uniqueThen?: UniqueThen;
  readonly uniqueWithin?: number;
  readonly uniqueWhile?: (typeof UNIQUE_WHILES)[number];
  readonly uniqueFor?: number;
  readonly uniqueLatestOnly?: boolean;
  readonly uniqueScope?: (typeof UNIQUE_SCOPES)[number];
}

export function uniqueFlags(): readonly Option[] {
  return [
    new Option(
      '--unique <key>',
      'Deduplication key; skip the submit if this handler has an unfinished task with the same key',
    ),
    new Option(
      '--unique-then <what>',
      'On a duplicate: join it and print its id, refuse, or replace it if it is still waiting (default: join)',
    ).choices(UNIQUE_THENS),
    new Option('--unique-within <duration>', 'Maximum debounce wait, with --unique-then replace and --delay').argParser(
      duration,
    ),
    new Option(
      '--unique-while <state>',
      'Hold the key until the task finishes, or only while it is waiting (default: unfinished)',
    ).choices(UNIQUE_WHILES),
    new Option('--unique-for <duration>', 'Minimum time to hold the key, even after the task finishes').argParser(
      duration,
    ),
    new Option('--unique-scope <scope>', 'Deduplicate per handler or across all tasks (default: handler)').choices(
      UNIQUE_SCOPES,
    ),
    new Option('--unique-latest-only', 'Refuse to retry the task once a later one has taken its key'),
  ];
}

/** Returns undefined without `--unique`. @throws CliError `usage` */
export function toUniqueOptions(raw: RawUnique): UniqueOptions | undefined {
  const settings = defined({
    // biome-ignore lint/suspicious/noThenProperty: the option has this name, and is never a function.
    then: raw.uniqueThen,
    replaceWithinMs: raw.uniqueWithin,
    while: raw.uniqueWhile,
    forMs: raw.uniqueFor,
    scope: raw.uniqueScope,
    latestOnly: raw.uniqueLatestOnly,
  });
  if (raw.unique === undefined) {
    if (Object.keys(settings).length === 0) return undefined;
    throw usageError('The --unique-* options require a deduplication key', 'Add --unique KEY.');
  }
  if (raw.uniqueWithin !== undefined && raw.uniqueThen !== 'replace') {
    throw usageError('--unique-within requires --unique-then replace');
  }
  return { key: raw.unique, ...settings };
}
