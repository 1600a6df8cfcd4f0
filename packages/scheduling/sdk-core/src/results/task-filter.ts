import {
  findDurationAdvice,
  findTimeAdvice,
  nearest,
  parseDurationMs,
  toDateIfTemporal,
  toTemporalText,
} from '@reeve/base';
import { ANY_SIGNAL, type FilterField, type IndexFilter, isValidSearch, PHASES, SEARCH_RULE } from '@reeve/task-index';
import type { TaskDescription } from '@reeve/task-store';
import { OUTCOMES } from '@reeve/tasks';
import { invalidArgument, quoteValue, requireBoolean } from '../submit/argument-checks.ts';
import { taskIdOf } from '../submit/task-id.ts';
import { parseTags } from '../submit/task-request.ts';

/** The state of a task: `waiting`, `running` (including about to start), or its outcome. */
export type TaskState = TaskDescription['state'];

/** The phase of a waiting task: `delayed` (not due), `retrying` (an attempt failed), `sleeping` (suspended) or `ready`. */
export type TaskPhase = 'ready' | 'delayed' | 'retrying' | 'sleeping';

/** One value, or a list of which any must match. An empty list matches nothing. */
export type AnyOf<T> = T | readonly T[];

/** A `Date`, milliseconds since the epoch, or an age such as `'2h'`. */
export type FilterTime = Date | number | string;

/** Selects tasks to list, count or change. All given fields must match. */
export interface TaskFilter {
  readonly state?: AnyOf<TaskState> | undefined;
  /** Matches only waiting tasks. */
  readonly phase?: AnyOf<TaskPhase> | undefined;
  readonly queue?: AnyOf<string> | undefined;
  /** A handler's name. */
  readonly handler?: AnyOf<string> | undefined;
  /** The program of a command task. */
  readonly command?: AnyOf<string> | undefined;
  /** The schedule that submitted the task. */
  readonly schedule?: AnyOf<string> | undefined;
  /** The id of the parent task. */
  readonly parent?: AnyOf<string> | undefined;
  /** Leaves out children and workflow steps. Default: false. */
  readonly rootsOnly?: boolean | undefined;
  /** The id of the task that this one is an edited rerun of. */
  readonly retryOf?: AnyOf<string> | undefined;
  /** The id of a failure group of the HTTP API. */
  readonly cause?: AnyOf<string> | undefined;
  /** A concurrency key. Matches only unfinished tasks. */
  readonly key?: AnyOf<string> | undefined;
  /** The tenant. */
  readonly fairnessKey?: AnyOf<string | number> | undefined;
  /** The name of a signal that the task is suspended for, or `true` for any. */
  readonly awaitingSignal?: true | AnyOf<string> | undefined;
  /** The id of the current or last worker. */
  readonly worker?: AnyOf<string> | undefined;
  /** The host of the last finished attempt. */
  readonly host?: AnyOf<string> | undefined;
  /** The `release` label of the last worker. */
  readonly release?: AnyOf<string> | undefined;
  /** The release that the task is pinned to. Does not match archived tasks. */
  readonly pinnedTo?: AnyOf<string> | undefined;
  /** Each named tag must match. */
  readonly tags?: Readonly<Record<string, AnyOf<string>>> | undefined;
  /** Text in the first 1,024 characters of the payload or command, ignoring case. */
  readonly text?: AnyOf<string> | undefined;
  /** Words that must each occur in the task's short id, names, tags, keys, awaited signals or `text`, ignoring case. */
  readonly search?: string | undefined;
  /** Submitted at or after this time. */
  readonly since?: FilterTime | undefined;
  /** Submitted before this time. */
  readonly until?: FilterTime | undefined;
  /** Finished at or after this time. */
  readonly finishedSince?: FilterTime | undefined;
  /** Finished at or before this time. */
  readonly finishedUntil?: FilterTime | undefined;
}

const STATES: readonly TaskState[] = ['waiting', 'running', ...OUTCOMES];

type Parser<Field extends keyof IndexFilter> = (value: unknown, name: string, now: number) => IndexFilter[Field];

/** Fails to compile when `IndexFilter` gains a condition that the SDK lacks. */
const PARSERS: { readonly [Field in Exclude<FilterField, 'tag'>]: Parser<Field> } & {
  readonly tags: Parser<'tag'>;
} = {
  state: (value, name) => parseChoices(value, name, STATES),
  phase: (value, name) => ({ among: parseChoices(value, name, PHASES), at: Date.now() }),
  queue: parseNames,
  handler: parseNames,
  command: parseNames,
  schedule: parseNames,
  parent: parseIds,
  rootsOnly: (value, name) => {
    requireBoolean(value, name);
    return value === true || undefined;
  },
  retryOf: parseIds,
  cause: parseNames,
  key: parseNames,
  fairnessKey: (value, name) =>
    parseNames(
      [value].flat().map((key) => (Number.isFinite(key) ? String(key) : key)),
      name,
    ),
  awaitingSignal: (value, name) => parseNames(value === true ? ANY_SIGNAL : value, name),
  worker: parseNames,
  host: parseNames,
  release: parseNames,
  pinnedTo: parseNames,
  tags: parseTagValues,
  text: parseNames,
  search: (value) => {
    if (typeof value === 'string' && isValidSearch(value)) return value;
    throw invalidArgument(`Invalid \`search\` ${quoteValue(value)}: expected ${SEARCH_RULE}.`);
  },
  since: parseTime,
  until: parseTime,
  finishedSince: parseTime,
  finishedUntil: parseTime,
};

export const FILTER_FIELDS = Object.keys(PARSERS) as readonly (keyof TaskFilter)[];

/**
 * Converts the fields that restrict the selection.
 *
 * @param now the time from which ages count
 * @throws ReeveError `invalid_argument`, `invalid_task`
 */
export function toIndexFilter(filter: TaskFilter, now: number = Date.now()): IndexFilter {
  const conditions = FILTER_FIELDS.flatMap((name) => {
    const condition = filter[name] === undefined ? undefined : PARSERS[name](filter[name], name, now);
    return condition === undefined ? [] : [[name === 'tags' ? 'tag' : name, condition] as const];
  });
  return Object.fromEntries(conditions);
}

/** Ignoring a mistyped field would select more tasks than the caller meant. @throws ReeveError `invalid_argument` */
export function requireFields(given: unknown, noun: string, known: readonly string[]): void {
  if (typeof given !== 'object' || given === null || Array.isArray(given))
    throw invalidArgument(`Expected an object of ${noun}s; got ${quoteValue(given)}.`, {
      advice: `Known ${noun}s: ${known.join(', ')}.`,
    });
  const unknown = Object.keys(given).find((name) => !known.includes(name));
  if (unknown === undefined) return;
  const meant = nearest(unknown.slice(0, 200), known);
  const advice = meant === undefined ? `Known ${noun}s: ${known.join(', ')}.` : `Did you mean "${meant}"?`;
  throw invalidArgument(`Unknown ${noun} ${quoteValue(unknown)}.`, { advice });
}

function parseNames(value: unknown, name: string): readonly string[] {
  return [value].flat().map((one) => {
    // Every task contains the empty text.
    if (typeof one === 'string' && (one !== '' || name !== 'text')) return one;
    throw invalidArgument(`Invalid \`${name}\` ${quoteValue(one)}: expected a non-empty string or a list of them.`);
  });
}

function parseIds(value: unknown): readonly string[] {
  return [value].flat().map((taskId) => taskIdOf(taskId as string));
}

function parseChoices<T extends string>(value: unknown, name: string, choices: readonly T[]): readonly T[] {
  return [value].flat().map((one) => {
    if (choices.includes(one as T)) return one as T;
    const advice = PHASES.some((phase) => phase === one) ? { advice: `Use { phase: '${one}' }.` } : {};
    throw invalidArgument(`Invalid \`${name}\` ${quoteValue(one)}: expected one of ${choices.join(', ')}.`, advice);
  });
}

function parseTagValues(value: unknown): IndexFilter['tag'] {
  // For anything but a plain object, this throws the same error as a submit.
  if (typeof value !== 'object' || value === null || Symbol.iterator in value) parseTags(value as never);
  const tags = Object.entries(value as NonNullable<TaskFilter['tags']>).map(
    ([name, all]) => [name, [all].flat()] as const,
  );
  for (const [name, values] of tags) for (const one of values) parseTags({ [name]: one });
  return tags.length === 0 ? undefined : Object.fromEntries(tags);
}

function parseTime(value: unknown, name: string, now: number): number {
  const text = toTemporalText(value);
  // Digits alone could be a timestamp as well as an age.
  const ageMs = typeof text === 'string' && Number.isNaN(Number(text)) ? parseDurationMs(text) : undefined;
  const time = ageMs === undefined ? toDateIfTemporal(value) : now - ageMs;
  const ms = time instanceof Date ? time.getTime() : time;
  if (typeof ms === 'number' && Number.isFinite(ms)) return Math.max(0, Math.ceil(ms));
  throw invalidArgument(
    `Invalid \`${name}\` ${quoteValue(value)}: expected a Date, such as new Date('2026-01-31'), or an age, such as '2h'.`,
    { advice: findDurationAdvice(value) ?? (text === value ? undefined : findTimeAdvice(value)) },
  );
}
