import { quote, usageError } from '@reeve/command/cli-error';
import { queueName } from '@reeve/command/input/names';
import { repeatable } from '@reeve/command/input/option-value';
import { nameOption } from '@reeve/command/name-kinds';
import type { FilterField, IndexFilter, Phase } from '@reeve/task-index';
import { type Command, InvalidArgumentError, Option } from 'commander';

const TASK_STATES = ['waiting', 'running', 'succeeded', 'failed', 'cancelled', 'lost', 'expired'] as const;
const PHASES: readonly Phase[] = ['ready', 'delayed', 'retrying', 'sleeping'];
const TIMES: readonly FilterField[] = ['since', 'until', 'finishedSince', 'finishedUntil'];

/** Parsed filter options. Repeating an option matches any of its values. */
export interface RawFilter {
  readonly state?: NonNullable<IndexFilter['state']>;
  readonly phase?: readonly Phase[];
  readonly queue?: readonly string[];
  readonly handler?: readonly string[];
  readonly command?: readonly string[];
  readonly schedule?: readonly string[];
  readonly parent?: readonly string[];
  readonly rootsOnly?: true;
  readonly retryOf?: readonly string[];
  readonly cause?: readonly string[];
  readonly key?: readonly string[];
  readonly fairnessKey?: readonly string[];
  readonly awaitingSignal?: readonly string[];
  readonly worker?: readonly string[];
  readonly host?: readonly string[];
  readonly release?: readonly string[];
  readonly pinnedTo?: readonly string[];
  readonly tag?: Readonly<Record<string, readonly string[]>>;
  readonly text?: readonly string[];
  readonly search?: string;
  readonly since?: string;
  readonly until?: string;
  readonly finishedSince?: string;
  readonly finishedUntil?: string;
}

/** Fails to compile when `IndexFilter` gains a condition that has no flag. */
const OPTIONS: Readonly<Record<FilterField, true>> = {
  state: true,
  phase: true,
  queue: true,
  handler: true,
  command: true,
  schedule: true,
  parent: true,
  rootsOnly: true,
  retryOf: true,
  cause: true,
  key: true,
  fairnessKey: true,
  awaitingSignal: true,
  worker: true,
  host: true,
  release: true,
  pinnedTo: true,
  tag: true,
  text: true,
  search: true,
  since: true,
  until: true,
  finishedSince: true,
  finishedUntil: true,
};

/** The filter keys of `RawFilter`. */
export const FILTER_OPTIONS = Object.keys(OPTIONS) as readonly (keyof typeof OPTIONS)[];

/** Adds the filter options. Their names match the HTTP API. */
export function withFilter(command: Command): Command {
  const state = new Option(
    '-s, --state <state>',
    'Filter by state; repeat a filter to match any of its values',
  ).choices(TASK_STATES);
  return command
    .addOption(state.argParser(addChoice(TASK_STATES)))
    .addOption(
      new Option('--phase <phase>', 'Filter for waiting tasks in this phase')
        .choices(PHASES)
        .argParser(addChoice(PHASES)),
    )
    .addOption(nameOption('task_queue', '-q, --queue <name>', 'Filter by queue').argParser(repeatable(queueName)))
    .addOption(nameOption('handler', '--handler <name>', 'Filter by handler').argParser(addText))
    .option('--command <program>', 'Filter by command name', addText)
    .addOption(nameOption('schedule', '--schedule <name>', 'Filter by schedule').argParser(addText))
    .addOption(nameOption('task', '--parent <id>', 'Filter by parent task').argParser(addText))
    .addOption(new Option('--roots-only', 'Leave out child tasks and workflow steps').conflicts('parent'))
    .addOption(nameOption('task', '--retry-of <id>', 'Filter for edited reruns of this task').argParser(addText))
    .option('--cause <id>', 'Filter by failure cause: the "cause" id of an error in the HTTP API', addText)
    .option('--key <key>', 'Filter by concurrency key, such as customer:42', addText)
    .option('--fairness-key <key>', 'Filter by fairness key (tenant)', addText)
    .addOption(
      new Option('--awaiting-signal [name]', 'Filter for tasks that are suspended for this signal, or for any')
        .preset('*')
        .argParser(addText),
    )
    .option('--worker <id>', 'Filter by current or last worker', addText)
    .addOption(nameOption('host', '--host <name>', 'Filter by the host on which the task finished').argParser(addText))
    .option('--release <name>', 'Filter by the release of the last worker', addText)
    .option('--pinned-to <release>', 'Filter by the release that the task is pinned to', addText)
    .option('--tag <name=value>', 'Filter by tag, such as customer=42', addTagValue)
    .option('--text <text>', 'Filter by text in the payload or command', addText)
    .option('--search <words>', 'Filter by words in the short id, names, tags or payload; all must occur', addWords)
    .option('--since <time>', 'Submitted at or after this time: 2h, 02:47, "yesterday 14:00", 2026-01-31T08:00:00Z')
    .option('--until <time>', 'Submitted before this time')
    .option('--finished-since <time>', 'Finished at or after this time')
    .option('--finished-until <time>', 'Finished at or before this time');
}

/**
 * Builds the filter, or returns undefined if no filter option is set.
 *
 * @param now the time from which relative times count
 * @throws CliError `usage`
 */
export async function toFilter(raw: RawFilter, now: number = Date.now()): Promise<IndexFilter | undefined> {
  const given = FILTER_OPTIONS.filter((name) => raw[name] !== undefined);
  if (given.length === 0) return undefined;
  const [{ parseTime: parseSpan, TIME_FORMS }, { taskIdOf }, { isValidSearch, SEARCH_RULE }] = await Promise.all([
    import('@reeve/console/moment'),
    import('@reeve/sdk/requests'),
    import('@reeve/task-index'),
  ]);
  if (raw.search !== undefined && !isValidSearch(raw.search))
    throw usageError(`Invalid search ${quote(raw.search)}`, `Pass ${SEARCH_RULE}.`);
  const parseTime = (text: string) => {
    const span = parseSpan(text, { now, clocks: 'local' });
    if (span === undefined) throw usageError(`Invalid time ${quote(text)}`, `Examples: ${TIME_FORMS}.`);
    return span.from;
  };
  const named = Object.fromEntries(
    given.map((name) => [name, TIMES.includes(name) ? parseTime(String(raw[name])) : raw[name]]),
  );
  const ids = {
    ...(raw.parent && { parent: raw.parent.map(taskIdOf) }),
    ...(raw.retryOf && { retryOf: raw.retryOf.map(taskIdOf) }),
  };
  const phase = raw.phase && { phase: { among: raw.phase, at: Date.now() } };
  return { ...named, ...ids, ...phase };
}

const addText = repeatable((text) => {
  if (text !== '') return text;
  throw new InvalidArgumentError('The value must not be empty.');
});

function addWords(text: string, before?: string): string {
  return before === undefined ? text : `${before} ${text}`;
}

function addChoice<T extends string>(choices: readonly T[]): (text: string, before?: readonly T[]) => readonly T[] {
  return repeatable((text) => {
    const found = choices.find((choice) => choice === text);
    if (found !== undefined) return found;
    throw new InvalidArgumentError(`Allowed choices are ${choices.join(', ')}.`);
  });
}

/** Several values for one tag match any of them. */
function addTagValue(
  text: string,
  before: Readonly<Record<string, readonly string[]>> = {},
): Readonly<Record<string, readonly string[]>> {
  const equals = text.indexOf('=');
  if (equals < 1) throw new InvalidArgumentError('Expected NAME=VALUE.');
  const name = text.slice(0, equals);
  // A tag can be named "constructor", which every object inherits.
  const values = Object.hasOwn(before, name) ? before[name] : undefined;
  return { ...before, [name]: [...(values ?? []), text.slice(equals + 1)] };
}
