import {
  type FilterField,
  type IndexFilter,
  isMistakenTimestamp,
  isValidSearch,
  SEARCH_RULE,
  TIME_FIELDS,
} from '@reeve/task-index';
import * as z from 'zod';
import { parseTaskId } from '../tasks/requested-task.ts';
import { taskState } from './responses.ts';
import { taskPhase } from './run-responses.ts';
import { parseTime, TIME_FORMS } from './time-input.ts';

const NAMES_MAX = 100;
/** Maximum number of search terms. Each one is matched against every task. */
const SEARCHED_MAX = 16;

/** Accepts one value or a list, because a query parameter can be repeated. */
function oneOrMany<T extends z.ZodType<string>>(value: T, rule?: string) {
  return z.union([value, z.array(value).max(NAMES_MAX)], rule).transform((given) => [given].flat() as z.infer<T>[]);
}

const name = oneOrMany(z.string().min(1).max(256));
const names = name.optional();
const ids = name.transform((all) => all.map(parseTaskId)).optional();
const TAG = 'tag.';

/** A timestamp in milliseconds since the epoch, or as text. Text without a zone is UTC. */
const time = z
  .union([z.int().min(0), z.string()])
  .transform((given, context) => {
    const ms = typeof given === 'number' ? given : parseTime(given, { now: Date.now(), clocks: 'utc' })?.from;
    if (ms !== undefined) return ms;
    const message = `must be a time such as ${TIME_FORMS}, or milliseconds since the epoch`;
    context.issues.push({ code: 'custom', message, input: given });
    return z.NEVER;
  })
  .optional();

function isSearchable(texts: readonly string[]): boolean {
  return texts.length > 0 && texts.length <= SEARCHED_MAX;
}

/** Task filter fields, shared by query strings and request bodies. */
export const filterFields = {
  state: oneOrMany(taskState, `must be one of ${taskState.options.join(', ')}`)
    .optional()
    .describe('Task state.'),
  phase: oneOrMany(taskPhase, `must be one of ${taskPhase.options.join(', ')}`)
    .transform((among) => ({ among, at: Date.now() }))
    .optional()
    .describe('Phase of a waiting task. Matches only waiting tasks.'),
  queue: names.describe('Queue name.'),
  handler: names.describe('Handler name.'),
  command: names.describe('Program name of a command task.'),
  schedule: names.describe('Name of the schedule that submitted the task.'),
  parent: ids.describe('Id of the parent task.'),
  rootsOnly: z
    .union([z.boolean(), z.enum(['', 'true', 'false'])], 'must be true or false')
    .transform((given) => (given === false || given === 'false' ? undefined : (true as const)))
    .optional()
    .describe('Leave out child tasks and workflow steps. Default: false.'),
  retryOf: ids.describe('Id of the task that this one is an edited rerun of.'),
  cause: names.describe('Failure cause, as in "error.cause" of a task summary.'),
  key: names.describe('Concurrency key. Matches only unfinished tasks.'),
  fairnessKey: name
    .refine(isSearchable, `must have 1 to ${SEARCHED_MAX} keys`)
    .optional()
    .describe('Fairness key (tenant).'),
  awaitingSignal: names.describe('Name of a signal that the task is suspended for, or * for any.'),
  worker: names.describe('Id of the worker that ran the latest attempt.'),
  host: names.describe('Host that ran the latest attempt. Does not match running tasks.'),
  release: names.describe('The "release" label of the worker that ran the latest attempt.'),
  pinnedTo: names.describe('Release that the task is pinned to. Does not match archived tasks.'),
  tag: z
    .record(z.string(), name, 'must include the tag name, as in tag.customer=42')
    .refine(
      (tag) => isSearchable(Object.values(tag).flat()),
      `must have 1 to ${SEARCHED_MAX} tags, as in tag.customer=42`,
    )
    .optional()
    .describe('Tag value, for example tag.customer=42.'),
  text: name
    .refine(isSearchable, `must have 1 to ${SEARCHED_MAX} search terms`)
    .optional()
    .describe('Text in the first 1,024 characters of the payload or command. Requires the "payloads" right.'),
  search: z
    .string()
    .refine(isValidSearch, `must have ${SEARCH_RULE}`)
    .optional()
    .describe(
      'Words that must each occur in the last 8 characters of the id, or in the queue, handler, program, schedule, tags, tenant, child key, awaited signals or, with the "payloads" right, the `text`.',
    ),
  since: time.describe(
    'Submitted at or after this time: milliseconds since the epoch, ISO 8601, or an age such as 2h.',
  ),
  until: time.describe('Submitted before this time.'),
  finishedSince: time.describe('Finished at or after this time.'),
  finishedUntil: time.describe('Finished at or before this time.'),
} satisfies Record<FilterField, z.ZodType>;

/** Collects flat `tag.customer=42` fields into a `tag` object. */
export function withTags(given: unknown): unknown {
  if (typeof given !== 'object' || given === null) return given;
  const isTag = ([key]: readonly [string, unknown]) => key.startsWith(TAG) && key !== TAG;
  const all = Object.entries(given);
  const tags = all.filter(isTag).map(([key, value]) => [key.slice(TAG.length), value] as const);
  if (tags.length === 0 || 'tag' in given) return given;
  return { ...Object.fromEntries(all.filter((one) => !isTag(one))), tag: Object.fromEntries(tags) };
}

/** The filter of a bulk change. */
export const filter = z.preprocess((given, context) => {
  for (const name of TIME_FIELDS) {
    const input = (given as Record<string, unknown> | null | undefined)?.[name];
    if (!isMistakenTimestamp(name, Number(input ?? Number.NaN))) continue;
    const message = 'must be in milliseconds since the epoch, not in seconds, or be an age such as 2h';
    context.issues.push({ code: 'custom', message, input, path: [name] });
  }
  return withTags(given);
}, z.strictObject(filterFields)) satisfies z.ZodType<IndexFilter>;
