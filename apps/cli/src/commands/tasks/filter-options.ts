import type { IndexFilter } from '@reeve/task-index';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { usageError } from '../../cli-error.ts';
import { nameOption } from '../../completion/name-kinds.ts';
import { queueName } from '../../input/names.ts';

/** Where a task can stand. */
export const TASK_STATES = ['waiting', 'running', 'succeeded', 'failed', 'cancelled', 'lost', 'expired'] as const;

/** Options that say which tasks are meant, as commander gives them. Each may be repeated. */
export interface RawFilter {
  readonly state?: NonNullable<IndexFilter['state']>;
  readonly queue?: readonly string[];
  readonly handler?: readonly string[];
  readonly command?: readonly string[];
  readonly schedule?: readonly string[];
  readonly parent?: readonly string[];
  readonly retryOf?: readonly string[];
  readonly cause?: readonly string[];
  readonly key?: readonly string[];
  readonly worker?: readonly string[];
  readonly host?: readonly string[];
  readonly release?: readonly string[];
  readonly tag?: Readonly<Record<string, readonly string[]>>;
  readonly text?: readonly string[];
  readonly since?: string;
  readonly until?: string;
  readonly finishedSince?: string;
}

/** A new condition of filters is missing here until it has an option. */
const OPTIONS: Readonly<Record<Exclude<keyof IndexFilter, 'repeat' | 'finishedUntil'>, true>> = {
  state: true,
  queue: true,
  handler: true,
  command: true,
  schedule: true,
  parent: true,
  retryOf: true,
  cause: true,
  key: true,
  worker: true,
  host: true,
  release: true,
  tag: true,
  text: true,
  since: true,
  until: true,
  finishedSince: true,
};

/** The names of these options, as `RawFilter` has them. */
export const FILTER_OPTIONS = Object.keys(OPTIONS) as readonly (keyof typeof OPTIONS)[];

/** Adds the options that say which tasks are meant: the names are those of the API. */
export function withFilter(command: Command): Command {
  const state = new Option('-s, --state <state>', 'in this state; each of these may be repeated').choices(TASK_STATES);
  return command
    .addOption(state.argParser(addState))
    .addOption(nameOption('task_queue', '-q, --queue <name>', 'of this queue').argParser(adding(queueName)))
    .addOption(nameOption('handler', '--handler <name>', 'for this handler').argParser(addText))
    .option('--command <program>', 'that run this program', addText)
    .addOption(nameOption('schedule', '--schedule <name>', 'of this schedule').argParser(addText))
    .addOption(nameOption('task', '--parent <id>', 'that this task has submitted').argParser(addText))
    .addOption(nameOption('task', '--retry-of <id>', 'that repeat this task with changes').argParser(addText))
    .option('--cause <id>', 'that failed for this cause: "cause" of an error in the HTTP API', addText)
    .option('--key <key>', 'with this key, such as customer:42', addText)
    .option('--worker <id>', 'that this worker has, or had last', addText)
    .addOption(nameOption('host', '--host <name>', 'that ended on this machine').argParser(addText))
    .option('--release <name>', 'that ran last on a worker with this release', addText)
    .option('--tag <name=value>', 'with this tag, such as customer=42', addTagValue)
    .option('--text <text>', 'with this in payload or command', addText)
    .option('--since <time>', 'submitted then or later: 2h, 02:47, "yesterday 14:00", 2026-01-31T08:00:00Z')
    .option('--until <time>', 'submitted before')
    .option('--finished-since <time>', 'finished then or later');
}

/** The filter that options make; undefined where there are none. @throws CliError `usage` */
export async function filterOf(raw: RawFilter): Promise<IndexFilter | undefined> {
  const given = FILTER_OPTIONS.filter((name) => raw[name] !== undefined);
  if (given.length === 0) return undefined;
  const [{ spanIn, TIME_FORMS }, { taskIdOf }] = await Promise.all([
    import('@reeve/console/moment'),
    import('@reeve/sdk/requests'),
  ]);
  const momentIn = (name: 'since' | 'until' | 'finishedSince') => {
    const text = raw[name];
    if (text === undefined) return {};
    const span = spanIn(text, { now: Date.now(), clocks: 'local' });
    if (span === undefined) throw usageError(`"${text}" is not a time`, `Say it like ${TIME_FORMS}.`);
    return { [name]: span.from };
  };
  const named = Object.fromEntries(given.map((name) => [name, raw[name]]));
  const ids = {
    ...(raw.parent && { parent: raw.parent.map(taskIdOf) }),
    ...(raw.retryOf && { retryOf: raw.retryOf.map(taskIdOf) }),
  };
  return { ...named, ...ids, ...momentIn('since'), ...momentIn('until'), ...momentIn('finishedSince') };
}

function adding<T>(parse: (text: string) => T): (text: string, before?: readonly T[]) => readonly T[] {
  return (text, before = []) => [...before, parse(text)];
}

const addText = adding((text) => {
  if (text !== '') return text;
  throw new InvalidArgumentError('It is empty.');
});

const addState = adding((text) => {
  const found = TASK_STATES.find((state) => state === text);
  if (found !== undefined) return found;
  throw new InvalidArgumentError(`Allowed choices are ${TASK_STATES.join(', ')}.`);
});

/** Several values of one tag are *or*. */
function addTagValue(
  text: string,
  before: Readonly<Record<string, readonly string[]>> = {},
): Readonly<Record<string, readonly string[]>> {
  const equals = text.indexOf('=');
  if (equals < 1) throw new InvalidArgumentError('It must be NAME=VALUE.');
  const name = text.slice(0, equals);
  // A tag may be called "constructor", which each object has.
  const values = Object.hasOwn(before, name) ? before[name] : undefined;
  return { ...before, [name]: [...(values ?? []), text.slice(equals + 1)] };
}
