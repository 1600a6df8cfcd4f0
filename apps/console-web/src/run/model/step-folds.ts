import { measureUnion } from '../../components/time/time-scale.ts';
import { findPatterns, groupBy, type NamePattern } from '../../data/name-patterns.ts';
import type { Status } from '../../data/task-status.ts';
import type { Period } from './run-events.ts';

/** A row of the timeline, as folding and search see it. */
export interface Item {
  readonly key: string;
  readonly name: string;
  readonly status: Status;
  /** Absent for a step that has not started. */
  readonly period: Period | undefined;
  /** Whether it is a step, a wait of the handler or a child. Other rows, such as attempts, are never folded. */
  readonly isStep: boolean;
  readonly isWait: boolean;
  readonly isUndone?: boolean;
  readonly failedTries: number;
}

/** One row in place of many. */
export interface Fold<T extends Item = Item> {
  /** Stays the same while steps are added to its end. */
  readonly key: string;
  readonly name: string;
  readonly items: readonly T[];
  /** What it expands to. */
  readonly parts: readonly Part<T>[];
}

export type Part<T extends Item> = T | Fold<T>;

/** A visible row. */
export type Line<T extends Item> =
  | { readonly kind: 'item'; readonly item: T; readonly depth: number }
  | { readonly kind: 'fold'; readonly fold: Fold<T>; readonly depth: number; readonly isOpen: boolean };

const REPEATS_MIN = 3;
const FOLDED_MIN = 8;
/** An expanded fold with more steps than this shows smaller folds. */
const PARTS_MAX = 50;
const NAMED_PATTERNS_MAX = 3;

interface Member<T> {
  readonly item: T;
  readonly pattern: NamePattern;
}

/** Replaces each loop with a fold. A loop is an unbroken series of steps whose names repeat, alone or in turns. */
export function foldLoops<T extends Item>(items: readonly T[]): readonly Part<T>[] {
  const patterns = findPatterns(items.map(({ name, isStep }) => (isStep ? name : '')));
  const members = items.map((item, at) => ({ item, at, pattern: patterns[at] as NamePattern }));
  const steps = members.filter(({ item }) => item.isStep);
  const repeats = groupBy(steps, ({ pattern }) => pattern.text);
  const series: Member<T>[][] = [];
  // The last position of a pattern that the current series has.
  let end = -1;
  for (const member of members) {
    const same = member.item.isStep ? (repeats.get(member.pattern.text) ?? []) : [];
    const isRepeated = same.length >= REPEATS_MIN;
    if (isRepeated && member.at <= end) series.at(-1)?.push(member);
    else series.push([member]);
    end = isRepeated ? Math.max(end, same.at(-1)?.at ?? 0) : -1;
  }
  return series.flatMap((loop) => toParts(loop, { name: nameLoop(loop), path: 'loop', level: 0 }));
}

function nameLoop(loop: readonly Member<Item>[]): string {
  const names = [...groupBy(loop, ({ pattern }) => pattern.text).keys()];
  const more = names.length - NAMED_PATTERNS_MAX;
  return names.slice(0, NAMED_PATTERNS_MAX).join(', ') + (more > 0 ? ` and ${more} more` : '');
}

interface Place {
  readonly name: string;
  /** Tells a fold from the one around it, which may start with the same step. */
  readonly path: string;
  /** The first changing part of the names that no outer fold has used. */
  readonly level: number;
}

function toParts<T extends Item>(members: readonly Member<T>[], place: Place): readonly Part<T>[] {
  const items = members.map(({ item }) => item);
  if (items.length < FOLDED_MIN) return items;
  return [{ key: `${place.path} ${items[0]?.key}`, name: place.name, items, parts: divide(members, place) }];
}

/** Divides a long loop by the outer part of nested names, or else into ranges. */
function divide<T extends Item>(members: readonly Member<T>[], place: Place): readonly Part<T>[] {
  if (members.length <= PARTS_MAX) return members.map(({ item }) => item);
  const path = `${place.path}>`;
  const levels = Math.max(...members.map(({ pattern }) => pattern.scopes.length));
  for (let level = place.level; level < levels; level += 1) {
    const scopes = [...groupBy(members, ({ item, pattern }) => pattern.scopes[level] ?? item.name)];
    if (scopes.length === 1) continue;
    if (scopes.length > Math.min(PARTS_MAX, members.length / FOLDED_MIN)) break;
    return scopes.flatMap(([name, inner]) => toParts(inner, { name, path, level: level + 1 }));
  }
  return Array.from({ length: Math.ceil(members.length / PARTS_MAX) }, (_, at) => {
    const range = members.slice(at * PARTS_MAX, (at + 1) * PARTS_MAX);
    return toParts(range, { ...place, path, name: `${range[0]?.item.name} … ${range.at(-1)?.item.name}` });
  }).flat();
}

/** What the user has done to the rows. */
export interface FoldView {
  readonly openFolds: ReadonlySet<string>;
  /** Steps that stay visible in a closed fold, because the user is reading them. */
  readonly keptItems: ReadonlySet<string>;
}

/** Lists the visible rows. A closed fold still shows its failed, running and waiting steps. */
export function listLines<T extends Item>(parts: readonly Part<T>[], view: FoldView, depth = 0): readonly Line<T>[] {
  return parts.flatMap((part): readonly Line<T>[] => {
    if (!('parts' in part)) return [{ kind: 'item', item: part, depth }];
    const isOpen = view.openFolds.has(part.key);
    const inner = isOpen
      ? part.parts
      : part.items.filter((item) => needsAttention(item) || view.keptItems.has(item.key));
    return [{ kind: 'fold', fold: part, depth, isOpen }, ...listLines(inner, view, depth + 1)];
  });
}

/** The states by which steps are counted and searched, most urgent first. */
const STEP_STATES = [
  'failed',
  'running',
  'waiting',
  'pending',
  'cancelled',
  'undone',
  'timed out',
  'skipped',
  'succeeded',
] as const;
type StepState = (typeof STEP_STATES)[number];

const STATES: Readonly<Record<Status, StepState>> = {
  failed: 'failed',
  lost: 'failed',
  warning: 'failed',
  running: 'running',
  waiting: 'waiting',
  ready: 'waiting',
  delayed: 'waiting',
  retrying: 'waiting',
  sleeping: 'waiting',
  signal: 'waiting',
  paused: 'waiting',
  open: 'pending',
  cancelled: 'cancelled',
  expired: 'failed',
  skipped: 'skipped',
  succeeded: 'succeeded',
};

function stateOf({ status, isWait, isUndone, period }: Item): StepState {
  if (isUndone && STATES[status] !== 'failed') return 'undone';
  // A timeout is a normal end of a wait, and a workflow step that waits for others has not begun.
  if (status === 'expired' && isWait) return 'timed out';
  return status === 'waiting' && period === undefined ? 'pending' : STATES[status];
}

function needsAttention(item: Item): boolean {
  return ['failed', 'running', 'waiting'].includes(stateOf(item));
}

/** `retried`: a try has failed, but the step has not. */
export type StateFilter = StepState | 'retried';

function hasState(item: Item, state: StateFilter): boolean {
  return state === 'retried' ? item.failedTries > 0 && stateOf(item) !== 'failed' : stateOf(item) === state;
}

/** Counts the steps in each state that occurs. */
export function countStates(items: readonly Item[]): ReadonlyMap<StateFilter, number> {
  const count = (state: StateFilter) => items.filter((item) => item.isStep && hasState(item, state)).length;
  const counts = [...STEP_STATES, 'retried' as const].map((state) => [state, count(state)] as const);
  return new Map(counts.filter(([, total]) => total > 0));
}

/** The figures on the row of a fold. */
export interface FoldSummary {
  /** The status of its most urgent step. */
  readonly status: Status;
  readonly counts: ReadonlyMap<StateFilter, number>;
  readonly period: Period | undefined;
  /** The time in which one of its finished steps was not a wait. */
  readonly workMs: number;
}

export function summarize(items: readonly Item[]): FoldSummary {
  const counts = countStates(items);
  // A loop with a few timeouts or skipped steps has still succeeded.
  const order: readonly StepState[] = ['failed', 'running', 'waiting', 'pending', 'cancelled', 'undone', 'succeeded'];
  const state = order.find((one) => counts.has(one));
  const { status = 'succeeded' } = items.find((item) => state === undefined || hasState(item, state)) ?? {};
  const periods = items.flatMap(({ period }) => period ?? []);
  const ends = periods.map(({ to }) => to ?? Number.POSITIVE_INFINITY);
  const [from, to] = [Math.min(...periods.map((one) => one.from)), Math.max(...ends)];
  const work = items.flatMap(({ period, isWait }) =>
    isWait || period?.to === undefined ? [] : { ...period, to: period.to },
  );
  const period = periods.length === 0 ? undefined : { from, to: Number.isFinite(to) ? to : undefined };
  return { status, counts, period, workMs: measureUnion(work) };
}

export interface StepSearch {
  readonly text: string;
  readonly state?: StateFilter | undefined;
}

export function isSearching({ text, state }: StepSearch): boolean {
  return text.trim() !== '' || state !== undefined;
}

/** Finds the steps in the state whose name contains every word of the text, in any case. */
export function searchSteps<T extends Item>(items: readonly T[], { text, state }: StepSearch): readonly T[] {
  const normalize = (raw: string) => raw.normalize().toLowerCase();
  // Error messages quote names, and the row of a fold has "*".
  const words = normalize(text).split(/[\s"*]+/);
  return items.filter((item) => {
    const name = normalize(item.name);
    return item.isStep && (state === undefined || hasState(item, state)) && words.every((word) => name.includes(word));
  });
}
