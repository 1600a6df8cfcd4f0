import type { TaskId } from '@reeve/tasks';
import { compareWords, WORDS, writeWords } from './id-words.ts';
import type { IndexFilter } from './index-filter.ts';
import type { IndexRows } from './index-rows.ts';
import type { Interned } from './interned.ts';
import { searchable } from './payload-text.ts';
import { RowSelection, type RowTest, withinRange, withValue } from './row-selection.ts';
import { textOfLink, textOfTag } from './tag-text.ts';
import { type IndexedState, STATE_NUMBERS, STATES } from './task-row.ts';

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

/** Passes the rows of tasks that are in one of these states. */
export function inState({ columns }: IndexRows, wanted: readonly IndexedState[]): RowTest {
  const fitting = new Uint8Array(STATES.length);
  for (const state of wanted) fitting[STATE_NUMBERS[state]] = 1;
  return withValue(columns.state, fitting);
}

const ANY_STATE = STATES.filter((state) => state !== 'gone');

/** Finds out once which values fit, so that a task takes some comparisons of numbers. */
function testsOf(rows: IndexRows, filter: IndexFilter): readonly RowTest[] {
  const { columns } = rows;
  const { finishedSince = Number.NEGATIVE_INFINITY, finishedUntil = Number.POSITIVE_INFINITY } = filter;
  const isByEnd = Number.isFinite(finishedSince) || Number.isFinite(finishedUntil);
  const states = (filter.state ?? ANY_STATE).filter(
    (state) => !isByEnd || STATE_NUMBERS[state] > STATE_NUMBERS.running,
  );
  const isAnyState = filter.state === undefined && !isByEnd && rows.tasks === rows.length;
  const tests: RowTest[] = [
    // Where all rows would pass, none is looked at.
    ...(isAnyState ? [] : [inState(rows, states)]),
    ...testOf(rows.kinds, columns.kind, [
      isAmong(filter.queue, ({ queue }) => queue),
      isAmong(filter.handler, ({ handler }) => handler),
      isAmong(filter.command, ({ command }) => command),
      isAmong(filter.schedule, ({ schedule }) => schedule),
      isAmong(filter.repeat && [filter.repeat], ({ repeat }) => repeat),
    ]),
    ...testOf(rows.workers, columns.worker, [
      isAmong(filter.worker, ({ workerId }) => workerId),
      isAmong(filter.host, ({ host }) => host),
      isAmong(filter.release, (worker) => rows.releaseOf(worker)),
    ]),
    ...testOf(rows.keys, columns.keys, [filter.key && ((keys) => keys.some((key) => filter.key?.includes(key)))]),
    ...testOf(rows.causes, columns.cause, [isAmong(filter.cause, ({ id }) => id)]),
    ...Object.entries(filter.tag ?? {}).map(([name, values]) =>
      rows.tags.having(values.map((value) => textOfTag(name, value))),
    ),
  ];
  for (const link of ['parent', 'retryOf'] as const) {
    const taskIds = filter[link];
    if (taskIds !== undefined) tests.push(rows.tags.having(taskIds.map((taskId) => textOfLink(link, taskId))));
  }
  if (filter.text !== undefined) tests.push(rows.payloads.having(filter.text.map(searchable)));
  if (isByEnd) tests.push(withinRange(columns.at, [finishedSince, finishedUntil]));
  return tests;
}

type Fits<T> = ((value: T) => boolean) | undefined;

function isAmong<T>(wanted: readonly string[] | undefined, read: (value: T) => string | undefined): Fits<T> {
  if (wanted === undefined) return undefined;
  return (value) => wanted.includes(read(value) ?? '');
}

function testOf<T>(table: Interned<T>, column: Uint16Array, all: readonly Fits<T>[]): readonly RowTest[] {
  const asked = all.filter((fits) => fits !== undefined);
  if (asked.length === 0) return [];
  return [
    withValue(
      column,
      table.fitting((value) => asked.every((fits) => fits(value))),
    ),
  ];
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
