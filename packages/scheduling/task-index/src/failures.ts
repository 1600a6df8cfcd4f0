import type { TaskId } from '@reeve/tasks';
import type { Cause } from './cause.ts';
import type { IndexFilter } from './index-filter.ts';
import type { IndexRows } from './index-rows.ts';
import { NumberMap } from './number-map.ts';
import { inState, rowsOf } from './row-filter.ts';
import { type RowSpan, spansOf, withValue } from './row-selection.ts';
import { COMMON_SHARE, RowSample, SUCCESS_SHARE, sharedTags } from './shared-tags.ts';
import { STATE_NUMBERS, type TaskKind } from './task-row.ts';

/** Where tasks ran or waited, if that is one place; and which release ran them. */
interface Shared {
  readonly host?: string;
  readonly release?: string;
  readonly queue?: string;
}

/** Tasks that did not succeed for one cause. */
export interface FailureGroup {
  readonly cause: Cause;
  /** The handler, or the program of commands. */
  readonly work: Pick<TaskKind, 'handler' | 'command'>;
  /** How many have ended so. */
  readonly tasks: number;
  /** How many had this error and will be tried again. */
  readonly again: number;
  /** When the first and the last of them ended; missing while none has. */
  readonly firstAt?: number;
  readonly lastAt?: number;
  readonly latest: TaskId;
  /** What nearly all of them share, and the successes of the same handler do not. */
  readonly common: Shared & { readonly tag?: string };
  /** How many ended in each twenty-fourth of the time asked for, the oldest first. */
  readonly timeline: readonly number[];
}

/** In these states the error of a task is a failure. */
const FAILING = ['waiting', 'running', 'failed', 'lost', 'expired'] as const;
const GROUPS_MAX = 200;
const PARTS = 24;

/** How many tasks there are, and how many of them in each place. */
interface Spread {
  tasks: number;
  readonly hosts: Map<string, number>;
  readonly releases: Map<string, number>;
  readonly queues: Map<string, number>;
}

/** How many tasks there are of one kind at one worker. */
interface Pair {
  readonly kind: number;
  readonly worker: number;
  tasks: number;
}

interface Tally {
  tasks: number;
  again: number;
  firstAt: number;
  lastAt: number;
  latest: number;
  readonly pairs: Pair[];
  readonly sample: RowSample;
  readonly timeline: number[];
}

/** Why tasks did not succeed since a time, the most frequent cause first. */
export function failuresSince(rows: IndexRows, asked: FailuresAsked): readonly FailureGroup[] {
  const works = worksOf(rows);
  const tallies = tallyOf(rows, asked, works);
  if (tallies.length === 0) return [];
  const workOf = ({ latest }: Tally) => works[rows.columns.kind[latest] as number] as number;
  const successes = successesByWork(rows, new Set(tallies.map(workOf)), works);
  const groups = tallies.map((tally) => ({ sample: tally.sample, work: workOf(tally) }));
  const tags = sharedTags(rows, groups, works);
  return tallies.map((tally, at) => {
    const tag = tags[at];
    return groupOf(rows, tally, {
      ...commonOf(spreadOf(rows, tally.pairs), successes.get(workOf(tally))),
      ...(tag !== undefined && { tag }),
    });
  });
}

/** Which failures are asked for. */
export interface FailuresAsked {
  readonly since: number;
  readonly now: number;
  readonly filter?: IndexFilter;
}

function tallyOf(rows: IndexRows, { since, now, filter = {} }: FailuresAsked, works: Uint16Array): readonly Tally[] {
  const { state, cause, kind, at, worker } = rows.columns;
  const [kinds, workers] = [rows.kinds.size, rows.workers.size];
  const tallies = new NumberMap<Tally>(rows.causes.size * kinds);
  // A row takes one look-up: its pair knows the tally that it is a part of.
  const pairs = new NumberMap<Pair & { readonly tally: Tally }>(rows.causes.size * kinds * workers);
  const begin = (number: number, row: number) => {
    const key = (cause[row] as number) * kinds + (works[kind[row] as number] as number);
    const tally = tallies.get(key) ?? tallies.add(key, emptyTally());
    const pair = { kind: kind[row] as number, worker: worker[row] as number, tasks: 0, tally };
    tally.pairs.push(pair);
    return pairs.add(number, pair);
  };
  const spanMs = Math.max(1, now - since);
  const add = (block: Uint32Array) => {
    for (let place = 0; place < block.length; place += 1) {
      const row = block[place] as number;
      const hasEnded = (state[row] as number) > STATE_NUMBERS.running;
      const endedAt = at[row] as number;
      if (hasEnded && endedAt < since) continue;
      const number = ((cause[row] as number) * kinds + (kind[row] as number)) * workers + (worker[row] as number);
      const pair = pairs.get(number) ?? begin(number, row);
      pair.tasks += 1;
      pair.tally.sample.add(row);
      if (hasEnded) addEnd(pair.tally, { row, endedAt, part: ((endedAt - since) * PARTS) / spanMs });
      else addAgain(pair.tally, row);
    }
  };
  const withCause = withValue(
    cause,
    rows.causes.fitting(() => true),
  );
  for (const block of rowsOf(rows, filter).where(inState(rows, FAILING)).where(withCause).oldestFirst()) add(block);
  return tallies
    .values()
    .sort((a, b) => b.tasks + b.again - a.tasks - a.again)
    .slice(0, GROUPS_MAX);
}

function addAgain(tally: Tally, row: number): void {
  tally.again += 1;
  if (tally.tasks === 0) tally.latest = row;
}

function addEnd(tally: Tally, { row, endedAt, part }: { row: number; endedAt: number; part: number }): void {
  tally.tasks += 1;
  const place = Math.min(PARTS - 1, Math.max(0, Math.floor(part)));
  tally.timeline[place] = (tally.timeline[place] as number) + 1;
  tally.firstAt = Math.min(tally.firstAt, endedAt);
  if (endedAt < tally.lastAt) return;
  tally.lastAt = endedAt;
  tally.latest = row;
}

function emptyTally(): Tally {
  const timeline = new Array<number>(PARTS).fill(0);
  const sample = new RowSample();
  return { tasks: 0, again: 0, firstAt: Number.POSITIVE_INFINITY, lastAt: 0, latest: 0, pairs: [], sample, timeline };
}

function groupOf(rows: IndexRows, tally: Tally, common: FailureGroup['common']): FailureGroup {
  const { cause, kind } = rows.columns;
  const { handler, command } = rows.kinds.at(kind[tally.latest] as number) ?? {};
  return {
    cause: rows.causes.at(cause[tally.latest] as number) as Cause,
    work: { ...(handler !== undefined && { handler }), ...(command !== undefined && { command }) },
    tasks: tally.tasks,
    again: tally.again,
    ...(tally.tasks > 0 && { firstAt: tally.firstAt, lastAt: tally.lastAt }),
    latest: rows.idOf(tally.latest),
    common,
    timeline: tally.timeline,
  };
}

/** Of each kind the number of its handler or program, the same for the same. */
function worksOf({ kinds }: IndexRows): Uint16Array {
  const names = new Map<string, number>();
  return Uint16Array.from({ length: kinds.size }, (_, number) => {
    const { handler, command } = kinds.at(number) ?? {};
    const name = handler === undefined ? `$ ${command ?? ''}` : handler;
    const known = names.get(name) ?? names.size;
    names.set(name, known);
    return known;
  });
}

/** Where the successes of each handler ran. */
type Successes = ReadonlyMap<number, Spread>;

function successesByWork(rows: IndexRows, asked: ReadonlySet<number>, works: Uint16Array): Successes {
  const found = new Map<number, Spread>();
  const pairs = new NumberMap<Pair>(rows.kinds.size * rows.workers.size);
  const isAsked = Uint8Array.from(works, (work) => Number(asked.has(work)));
  for (const span of spansOf(rows.length)) countSuccesses(pairs, rows, { ...span, isAsked });
  for (const pair of pairs.values()) {
    const work = works[pair.kind] as number;
    const known = found.get(work) ?? spreadOf(rows, []);
    found.set(work, known);
    addPair(rows, known, pair);
  }
  return found;
}

/** @param isAsked 1 for each kind that is counted */
function countSuccesses(
  pairs: NumberMap<Pair>,
  { columns: { state, kind, worker }, workers: { size } }: IndexRows,
  { from, to, isAsked }: RowSpan & { readonly isAsked: Uint8Array },
): void {
  const { succeeded } = STATE_NUMBERS;
  for (let row = from; row < to; row += 1) {
    const of = kind[row] as number;
    if (isAsked[of] === 0 || state[row] !== succeeded) continue;
    const number = of * size + (worker[row] as number);
    (pairs.get(number) ?? pairs.add(number, { kind: of, worker: worker[row] as number, tasks: 0 })).tasks += 1;
  }
}

/** What nearly all failures of a group share, where less than half of the successes do: it may be the reason. */
function commonOf(failures: Spread, successes: Spread | undefined): Shared {
  if (successes === undefined) return {};
  const shared = (which: 'hosts' | 'releases' | 'queues') => {
    const value = [...failures[which]].find(([, tasks]) => tasks >= COMMON_SHARE * failures.tasks)?.[0];
    const isRare = (successes[which].get(value ?? '') ?? 0) < SUCCESS_SHARE * successes.tasks;
    return isRare ? value : undefined;
  };
  const [host, release, queue] = [shared('hosts'), shared('releases'), shared('queues')];
  return {
    ...(host !== undefined && { host }),
    ...(release !== undefined && { release }),
    ...(queue !== undefined && { queue }),
  };
}

function spreadOf(rows: IndexRows, pairs: Iterable<Pair>): Spread {
  const spread: Spread = { tasks: 0, hosts: new Map(), releases: new Map(), queues: new Map() };
  for (const pair of pairs) addPair(rows, spread, pair);
  return spread;
}

function addPair(rows: IndexRows, spread: Spread, { kind, worker, tasks }: Pair): void {
  const place = rows.workers.at(worker);
  spread.tasks += tasks;
  count(spread.hosts, place?.host, tasks);
  count(spread.releases, place && rows.releaseOf(place), tasks);
  count(spread.queues, rows.kinds.at(kind)?.queue, tasks);
}

function count(counts: Map<string, number>, value: string | undefined, tasks: number): void {
  if (value !== undefined) counts.set(value, (counts.get(value) ?? 0) + tasks);
}
