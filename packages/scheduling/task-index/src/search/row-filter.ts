import type { TaskId } from '@reeve/tasks';
import { type ErrorCause, isAmongCauses, toMaskedCause } from '../cause.ts';
import { compareWords, readTimestamp, WORDS, writeWords } from '../columns/id-words.ts';
import type { IndexRows } from '../columns/index-rows.ts';
import type { Interned } from '../columns/interned.ts';
import { NO_CELL } from '../columns/task-cells.ts';
import { inPhases } from '../phases.ts';
import { STATE_NUMBERS, STATES } from '../task-row.ts';
import { endsId, kindContains, toSearchWords } from '../word-search.ts';
import { ANY_SIGNAL, type IndexFilter } from './index-filter.ts';
import { searchable } from './payload-text.ts';
import { RowSelection, type RowTest, withinRange, withValue } from './row-selection.ts';
import { encodeLink, encodeTag, encodeTenant, labelsContain } from './tag-text.ts';

/**
 * Returns the submission time from which the tags or payloads that a filter searches are retained, or `undefined` if
 * they are retained for all tasks.
 */
export function searchedSince(
  rows: IndexRows,
  { tag, parent, retryOf, fairnessKey, text, search }: IndexFilter,
): number | undefined {
  const { tags, payloads } = rows;
  const isByTags = (tag ?? parent ?? retryOf ?? fairnessKey ?? search) !== undefined;
  const until = Math.max(isByTags ? tags.missingUntil : 0, (text ?? search) === undefined ? 0 : payloads.missingUntil);
  if (until === 0) return undefined;
  const [oldest] = rows.oldestFirst();
  // The tasks with missing texts may have been removed since.
  return oldest === undefined || rows.timeOf(oldest) > until ? undefined : until + 1;
}

/** Selects the matching rows. @param before restricts the result to tasks older than this one */
export function selectRows(rows: IndexRows, filter: IndexFilter, before?: TaskId): RowSelection {
  return new RowSelection(rowsInTime(rows, filter, before), compileFilter(rows, filter));
}

/** An index that does not mask finds the tasks of a masked cause by their error code. */
function toCauseTest(
  { sensitive }: IndexRows,
  { cause: ids }: IndexFilter,
): ((cause: ErrorCause) => boolean) | undefined {
  return ids && ((cause) => isAmongCauses(cause, ids) || (!sensitive && ids.includes(toMaskedCause(cause).id)));
}

/** Returns a mask with 1 for each cell whose state, kind, worker and cause match. */
export function cellMask(rows: IndexRows, filter: IndexFilter): Uint8Array {
  return rows.cells.fitting({
    state: stateMask(filter),
    kind: valueMask(rows.kinds, [
      isAmong(filter.queue, ({ queue }) => queue),
      filter.exceptQueue === undefined ? undefined : ({ queue }) => queue !== filter.exceptQueue,
      // Until its spec is read, a task has no kind and may be a child.
      filter.rootsOnly && (() => true),
      isAmong(filter.handler, ({ handler }) => handler),
      isAmong(filter.command, ({ command }) => command),
      isAmong(filter.schedule, ({ schedule }) => schedule),
      isAmong(filter.pinnedTo, ({ pinnedTo }) => pinnedTo),
      filter.isPinned && (({ pinnedTo }) => pinnedTo !== undefined),
      isAmong(filter.repeat && [filter.repeat], ({ repeat }) => repeat),
    ]),
    worker: valueMask(rows.workers, [
      isAmong(filter.worker, ({ workerId }) => workerId),
      isAmong(filter.host, ({ host }) => host),
      isAmong(filter.release, (worker) => rows.releaseOf(worker)),
    ]),
    cause: valueMask(rows.causes, [toCauseTest(rows, filter)]),
  });
}

/** Passes the rows in the masked cells. If those cells are empty, it skips the scan. */
export function inCells(rows: IndexRows, cells: Uint8Array): RowTest {
  const hasTasks = rows.cells.tasks.some((tasks, cell) => tasks > 0 && cells[cell] === 1);
  return hasTasks ? withValue(rows.columns.cell, cells) : (block) => block.subarray(0, 0);
}

function stateMask(filter: IndexFilter): Uint8Array | undefined {
  const least = finishRange(filter) === undefined ? STATE_NUMBERS.waiting : STATE_NUMBERS.running + 1;
  if (filter.state === undefined && least === STATE_NUMBERS.waiting) return undefined;
  const isSelected = (state: string) => filter.state?.some((asked) => asked === state) ?? true;
  return Uint8Array.from(STATES, (state, number) => Number(number >= least && isSelected(state)));
}

/** Returns the required range of finish times, or `undefined` if the filter has none. */
function finishRange({ finishedSince, finishedUntil }: IndexFilter): readonly [number, number] | undefined {
  if (finishedSince === undefined && finishedUntil === undefined) return undefined;
  return [finishedSince ?? Number.NEGATIVE_INFINITY, finishedUntil ?? Number.POSITIVE_INFINITY];
}

/** Compiles a filter into masks, so that each task costs only a few numeric comparisons. */
function compileFilter(rows: IndexRows, filter: IndexFilter): readonly RowTest[] {
  const { columns } = rows;
  const cells = cellMask(rows, filter);
  // Skip the test if every row would pass.
  const isAnyRow = rows.tasks === rows.length && !cells.includes(0, NO_CELL + 1);
  const tests: RowTest[] = isAnyRow ? [] : [inCells(rows, cells)];
  if (filter.rootsOnly && columns.childAt.length > 0) tests.push(withinRange(columns.childAt, [0, 0]));
  if ((filter.since ?? filter.until) !== undefined && !filter.rootsOnly && rows.childLagMsMax > 0)
    tests.push(submittedWithin(rows, filter));
  if (filter.phase !== undefined) tests.push(inPhases(rows, filter.phase.among, filter.phase.at));
  const keys = valueMask(rows.keys, [filter.key && ((all) => all.some((key) => filter.key?.includes(key)))]);
  if (keys !== undefined) tests.push(withValue(columns.keys, keys));
  for (const [name, values] of Object.entries(filter.tag ?? {}))
    tests.push(rows.tags.having(values.map((value) => encodeTag(name, value))));
  for (const link of ['parent', 'retryOf'] as const) {
    const taskIds = filter[link];
    if (taskIds !== undefined) tests.push(rows.tags.having(taskIds.map((taskId) => encodeLink(link, taskId))));
  }
  if (filter.fairnessKey !== undefined) tests.push(rows.tags.having(filter.fairnessKey.map(encodeTenant)));
  if (filter.awaitingSignal !== undefined) tests.push(awaitingAny(rows, filter.awaitingSignal));
  if (filter.text !== undefined) tests.push(rows.payloads.having(filter.text.map(searchable)));
  for (const word of toSearchWords(filter.search ?? '')) tests.push(containing(rows, word, filter.payloadQueues));
  const ends = finishRange(filter);
  if (ends !== undefined) tests.push(withinRange(columns.at, ends));
  return tests;
}

function containing(rows: IndexRows, word: string, payloadQueues: IndexFilter['payloadQueues']): RowTest {
  const { cell, ids, signals } = rows.columns;
  const named = rows.cells.fitting({ kind: rows.kinds.fitting((kind) => kindContains(kind, word)) });
  const readable = cellMask(rows, { queue: payloadQueues });
  const awaited = rows.signals.fitting((names) => names.some((name) => searchable(name).includes(word)));
  const [labels, payloads] = [rows.tags.markPassing(word, labelsContain), rows.payloads.markHaving([word])];
  const idEnd = Number.parseInt(word.slice(-8), 16);
  return (block) => {
    let passed = 0;
    for (let at = 0; at < block.length; at += 1) {
      const row = block[at] as number;
      const number = cell[row] as number;
      block[passed] = row;
      const isInText = labels[row] || (payloads[row] && readable[number]);
      const isId = ids[row * WORDS + WORDS - 1] === idEnd && endsId(rows.idOf(row), word);
      if (named[number] || isInText || awaited[signals[row] as number] || isId) passed += 1;
    }
    return block.subarray(0, passed);
  };
}

function submittedWithin({ columns: { ids, childAt } }: IndexRows, filter: IndexFilter): RowTest {
  const { since = Number.NEGATIVE_INFINITY, until = Number.POSITIVE_INFINITY } = filter;
  return (block) => {
    let passed = 0;
    for (let at = 0; at < block.length; at += 1) {
      const row = block[at] as number;
      const time = childAt[row] || readTimestamp(ids, row * WORDS);
      block[passed] = row;
      if (time >= since && time < until) passed += 1;
    }
    return block.subarray(0, passed);
  };
}

function awaitingAny({ columns, signals }: IndexRows, names: readonly string[]): RowTest {
  const mask = signals.fitting((awaited) => names.some((name) => name === ANY_SIGNAL || awaited.includes(name)));
  return withValue(columns.signals, mask);
}

type Predicate<T> = ((value: T) => boolean) | undefined;

function isAmong<T>(wanted: readonly string[] | undefined, read: (value: T) => string | undefined): Predicate<T> {
  if (wanted === undefined) return undefined;
  return (value) => wanted.includes(read(value) ?? '');
}

/** Returns a mask with 1 for each value that passes all predicates, or `undefined` if there are none. */
function valueMask<T>(table: Interned<T>, all: readonly Predicate<T>[]): Uint8Array | undefined {
  const asked = all.filter((predicate) => predicate !== undefined);
  return asked.length === 0 ? undefined : table.fitting((value) => asked.every((predicate) => predicate(value)));
}

/** Returns the earliest timestamp that the id of a match can have. */
export function findEarliestIdTime(rows: IndexRows, { since, rootsOnly }: IndexFilter): number | undefined {
  return since === undefined || rootsOnly ? since : since - rows.childLagMsMax;
}

/** Narrows the rows by binary search, since ids are ordered by time. */
function rowsInTime(rows: IndexRows, filter: IndexFilter, before: TaskId | undefined): Uint32Array {
  const [since, until] = [findEarliestIdTime(rows, filter), filter.until];
  const order = rows.oldestFirst();
  const { ids } = rows.columns;
  const firstFrom = (time: number) => lowerBound(order, (row) => rows.timeOf(row) >= time);
  const ends = [order.length];
  if (until !== undefined) ends.push(firstFrom(until));
  if (before !== undefined) {
    const words = new Uint32Array(WORDS);
    writeWords(before, words, 0);
    ends.push(lowerBound(order, (row) => compareWords(ids, row * WORDS, words, 0) >= 0));
  }
  return order.subarray(since === undefined ? 0 : firstFrom(since), Math.min(...ends));
}

/** Returns the first index at which a monotonic predicate holds. */
function lowerBound(order: Uint32Array, predicate: (row: number) => boolean): number {
  let [low, high] = [0, order.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (predicate(order[middle] as number)) high = middle;
    else low = middle + 1;
  }
  return low;
}
