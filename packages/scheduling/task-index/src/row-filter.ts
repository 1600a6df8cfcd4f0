import type { TaskId } from '@reeve/tasks';
import { compareWords, WORDS, writeWords } from './id-words.ts';
import type { IndexFilter } from './index-filter.ts';
import type { IndexRows } from './index-rows.ts';
import type { Interned } from './interned.ts';
import { searchable } from './payload-text.ts';
import { RowSelection, type RowTest, withinRange, withValue } from './row-selection.ts';
import { textOfLink, textOfTag } from './tag-text.ts';
import { NO_CELL } from './task-cells.ts';
import { STATE_NUMBERS, STATES } from './task-row.ts';

/**
 * The tags or payloads that a filter asks for are kept of tasks that were submitted since then, milliseconds since the epoch;
 * `undefined`: of all.
 */
export function searchedSince(rows: IndexRows, { tag, parent, retryOf, text }: IndexFilter): number | undefined {
  const { tags, payloads } = rows;
  const isByTags = (tag ?? parent ?? retryOf) !== undefined;
  const until = Math.max(isByTags ? tags.missingUntil : 0, text === undefined ? 0 : payloads.missingUntil);
  if (until === 0) return undefined;
  const [oldest] = rows.oldestFirst();
  // What was missing may be gone meanwhile.
  return oldest === undefined || rows.timeOf(oldest) > until ? undefined : until + 1;
}

/** The rows of the tasks that fit. @param before only those that are older than this one */
export function rowsOf(rows: IndexRows, filter: IndexFilter, before?: TaskId): RowSelection {
  return new RowSelection(rowsInTime(rows, filter, before), testsOf(rows, filter));
}

/** Those of some tasks that still fit; all of them did before. */
export function stillFitting(rows: IndexRows, filter: IndexFilter, taskIds: readonly TaskId[]): readonly TaskId[] {
  const known = Uint32Array.from(taskIds.map((taskId) => rows.find(taskId)).filter((row) => row >= 0));
  const fitting = testsOf(rows, filter).reduce<Uint32Array>((passed, test) => test(passed), known);
  return Array.from(fitting, (row) => rows.idOf(row));
}

/** 1 for each cell whose state, kind, worker and cause fit. */
export function cellsOf(rows: IndexRows, filter: IndexFilter): Uint8Array {
  return rows.cells.fitting({
    state: statesOf(filter),
    kind: fittingIn(rows.kinds, [
      isAmong(filter.queue, ({ queue }) => queue),
      isAmong(filter.handler, ({ handler }) => handler),
      isAmong(filter.command, ({ command }) => command),
      isAmong(filter.schedule, ({ schedule }) => schedule),
      isAmong(filter.repeat && [filter.repeat], ({ repeat }) => repeat),
    ]),
    worker: fittingIn(rows.workers, [
      isAmong(filter.worker, ({ workerId }) => workerId),
      isAmong(filter.host, ({ host }) => host),
      isAmong(filter.release, (worker) => rows.releaseOf(worker)),
    ]),
    cause: fittingIn(rows.causes, [isAmong(filter.cause, ({ id }) => id)]),
  });
}

/** Passes the rows of some cells; where these have no tasks, it looks at none. @param cells 1 for each of them */
export function inCells(rows: IndexRows, cells: Uint8Array): RowTest {
  const hasTasks = rows.cells.tasks.some((tasks, cell) => tasks > 0 && cells[cell] === 1);
  return hasTasks ? withValue(rows.columns.cell, cells) : (block) => block.subarray(0, 0);
}

function statesOf(filter: IndexFilter): Uint8Array | undefined {
  const least = endsOf(filter) === undefined ? STATE_NUMBERS.waiting : STATE_NUMBERS.running + 1;
  if (filter.state === undefined && least === STATE_NUMBERS.waiting) return undefined;
  const isAsked = (state: string) => filter.state?.some((asked) => asked === state) ?? true;
  return Uint8Array.from(STATES, (state, number) => Number(number >= least && isAsked(state)));
}

/** From when to when tasks are to have ended; `undefined`: they need not have. */
function endsOf({ finishedSince, finishedUntil }: IndexFilter): readonly [number, number] | undefined {
  if (finishedSince === undefined && finishedUntil === undefined) return undefined;
  return [finishedSince ?? Number.NEGATIVE_INFINITY, finishedUntil ?? Number.POSITIVE_INFINITY];
}

/** Finds out once which values fit, so that a task takes some comparisons of numbers. */
function testsOf(rows: IndexRows, filter: IndexFilter): readonly RowTest[] {
  const { columns } = rows;
  const cells = cellsOf(rows, filter);
  // Where all rows would pass, none is looked at.
  const isAnyRow = rows.tasks === rows.length && !cells.includes(0, NO_CELL + 1);
  const tests: RowTest[] = isAnyRow ? [] : [inCells(rows, cells)];
  const keys = fittingIn(rows.keys, [filter.key && ((all) => all.some((key) => filter.key?.includes(key)))]);
  if (keys !== undefined) tests.push(withValue(columns.keys, keys));
  for (const [name, values] of Object.entries(filter.tag ?? {}))
    tests.push(rows.tags.having(values.map((value) => textOfTag(name, value))));
  for (const link of ['parent', 'retryOf'] as const) {
    const taskIds = filter[link];
    if (taskIds !== undefined) tests.push(rows.tags.having(taskIds.map((taskId) => textOfLink(link, taskId))));
  }
  if (filter.text !== undefined) tests.push(rows.payloads.having(filter.text.map(searchable)));
  const ends = endsOf(filter);
  if (ends !== undefined) tests.push(withinRange(columns.at, ends));
  return tests;
}

type Fits<T> = ((value: T) => boolean) | undefined;

function isAmong<T>(wanted: readonly string[] | undefined, read: (value: T) => string | undefined): Fits<T> {
  if (wanted === undefined) return undefined;
  return (value) => wanted.includes(read(value) ?? '');
}

/** 1 for each number whose value fits in all ways; `undefined` where nothing is asked of it. */
function fittingIn<T>(table: Interned<T>, all: readonly Fits<T>[]): Uint8Array | undefined {
  const asked = all.filter((fits) => fits !== undefined);
  return asked.length === 0 ? undefined : table.fitting((value) => asked.every((fits) => fits(value)));
}

/** Ids are in order of time: what is too old or too new is not even looked at. */
function rowsInTime(rows: IndexRows, { since, until }: IndexFilter, before: TaskId | undefined): Uint32Array {
  const order = rows.oldestFirst();
  const { ids } = rows.columns;
  const firstFrom = (time: number) => firstPlace(order, (row) => rows.timeOf(row) >= time);
  const ends = [order.length];
  if (until !== undefined) ends.push(firstFrom(until));
  if (before !== undefined) {
    const words = new Uint32Array(WORDS);
    writeWords(before, words, 0);
    ends.push(firstPlace(order, (row) => compareWords(ids, row * WORDS, words, 0) >= 0));
  }
  return order.subarray(since === undefined ? 0 : firstFrom(since), Math.min(...ends));
}

/** The first place where `isThere` holds; it holds for all behind it. */
function firstPlace(order: Uint32Array, isThere: (row: number) => boolean): number {
  let [low, high] = [0, order.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (isThere(order[middle] as number)) high = middle;
    else low = middle + 1;
  }
  return low;
}
