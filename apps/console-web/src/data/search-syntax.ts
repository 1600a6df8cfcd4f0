/* The grammar of the search box: `field:value`, `tag=value` and plain words, in any order. Quotes make text literal. */

import { TIME_NAMES } from '../components/time/time-names.ts';
import type { Filter } from './address.ts';
import { statusFilter, TASK_STATUSES } from './task-status.ts';

/** Filter fields in display order. */
export const FILTER_NAMES = [
  'state',
  'phase',
  'awaitingSignal',
  'queue',
  'handler',
  'command',
  'schedule',
  'parent',
  'retryOf',
  'cause',
  'key',
  'fairnessKey',
  'worker',
  'host',
  'release',
  'pinnedTo',
  'search',
  'text',
  'since',
  'until',
  'finishedSince',
  'finishedUntil',
] as const;

/** A query parameter of the task list. */
export type Condition = readonly [name: string, value: string];

const FIELDS = [...FILTER_NAMES, 'rootsOnly', 'tag'];
/** The values of these fields, and of tags, may have spaces. They end at the next condition. */
const SPACED = new Set(['key', 'fairnessKey', 'search', 'text', 'tag', ...TIME_NAMES]);
const NAME = String.raw`(?:${FIELDS.join('|')}|tag\.[\w.-]+):(?=\S)|[\w.-]+=(?=\S)`;
const QUOTED = String.raw`"(?:[^"\\]|\\.)*"(?!\S)`;
const TOKENS = new RegExp(String.raw`(${NAME})?(${QUOTED}|awaiting signal(?!\S)|\S+)`, 'gi');

/** The names of the tabs, and the state that four of them divide. */
const STATES: ReadonlyMap<string, Filter> = new Map<string, Filter>([
  ['waiting', { state: 'waiting' }],
  ...TASK_STATUSES.map((status) => [status, statusFilter(status)] as const),
  ['awaiting signal', { awaitingSignal: '*' }],
  ['all', {}],
]);

/** Splits typed text into its conditions. Plain words become `search`. */
export function parseSearch(text: string): readonly Condition[] {
  const conditions: [string, string][] = [];
  let openFrom: number | undefined;
  for (const { 0: token, 1: prefix, 2: value = '', index } of text.matchAll(TOKENS)) {
    const isQuoted = new RegExp(`^${QUOTED}$`).test(value);
    const last = conditions.at(-1);
    if (prefix === undefined && !isQuoted && openFrom !== undefined && last !== undefined) {
      last[1] = text.slice(openFrom, index + token.length);
      continue;
    }
    const name = prefix === undefined ? 'search' : toFieldName(prefix);
    conditions.push([name, isQuoted ? value.slice(1, -1).replace(/\\(["\\])/g, '$1') : value]);
    const isSpaced = SPACED.has(name) || name.startsWith('tag.');
    openFrom = isSpaced && !isQuoted ? index + token.length - value.length : undefined;
  }
  return conditions;
}

function toFieldName(prefix: string): string {
  const name = prefix.slice(0, -1);
  if (prefix.endsWith('=')) return `tag.${name}`;
  return FIELDS.find((field) => field.toLowerCase() === name.toLowerCase()) ?? `tag${name.slice('tag'.length)}`;
}

/** Combines conditions. All words must match, and any value of another field. */
export function toFilter(given: readonly Condition[]): { readonly filter: Filter } | { readonly problem: string } {
  const states = given.filter(([name]) => name === 'state').map(([, value]) => value.toLowerCase());
  const unknown = states.find((state) => !STATES.has(state));
  if (unknown !== undefined)
    return { problem: `Unknown state "${unknown.slice(0, 200)}". Use one of: ${[...STATES.keys()].join(', ')}.` };
  const ofStates = states.flatMap((state) => Object.entries(STATES.get(state) ?? {}) as Condition[]);
  if (states.length > 1 && new Set(states.map((state) => Object.keys(STATES.get(state) ?? {})[0])).size > 1)
    return { problem: `Cannot list ${states.join(' and ')} tasks together. Search for each, or use state:waiting.` };
  const values = new Map<string, readonly string[]>();
  for (const [name, value] of [...ofStates, ...given.filter(([name]) => name !== 'state').map(splitTag)])
    values.set(name, [...new Set(values.get(name)).add(value)]);
  const join = (name: string, all: readonly string[]) => (name === 'search' || all.length === 1 ? all.join(' ') : all);
  return { filter: Object.fromEntries([...values].map(([name, all]) => [name, join(name, all)])) };
}

/** Converts `tag:customer=42`. The API explains a `tag` without a name. */
function splitTag([name, value]: Condition): Condition {
  const at = value.indexOf('=');
  return name === 'tag' && at > 0 ? [`tag.${value.slice(0, at)}`, value.slice(at + 1)] : [name, value];
}
