import type { TaskId } from '@reeve/tasks';
import type { Cause, ErrorCause } from './cause.ts';
import type { IndexRows } from './columns/index-rows.ts';
import { sharedTags } from './columns/shared-tags.ts';
import { type Place, PlaceCounts } from './place-counts.ts';
import type { IndexFilter } from './search/index-filter.ts';
import { cellMask, inCells, selectRows } from './search/row-filter.ts';
import { STATE_NUMBERS, STATES, type TaskKind } from './task-row.ts';

/** The unsuccessful tasks of one handler or command with one cause. */
export interface FailureGroup {
  readonly cause: Cause;
  /** The handler, or the command's program. */
  readonly work: Pick<TaskKind, 'handler' | 'command'>;
  /** Number of tasks that finished with this error. */
  readonly tasks: number;
  /** Number of tasks that hit this error and will be retried. */
  readonly again: number;
  /** The first and last finish times. Absent if no task has finished. */
  readonly firstAt?: number;
  readonly lastAt?: number;
  readonly latest: TaskId;
  /** Attributes that all these failures share, and the handler's successes do not. */
  readonly common: Place & { readonly tag?: string };
  /** Finished tasks in each of 24 equal intervals of the queried period, oldest first. */
  readonly timeline: readonly number[];
}

/** The states in which a task's error counts as a failure. */
const FAILING = Uint8Array.from(STATES, (state) => Number(state !== 'succeeded' && state !== 'cancelled'));
const GROUPS_MAX = 200;
const TIMELINE_INTERVALS = 24;

interface Tally {
  /** The number assigned to the handler or program. */
  readonly work: number;
  readonly cause: Cause;
  readonly cells: number[];
  tasks: number;
  again: number;
  firstAt: number;
  lastAt: number;
  latest: number;
  readonly failed: number[];
  readonly timeline: number[];
}

/** A query for failures. */
export interface FailuresAsked {
  readonly since: number;
  readonly now: number;
  readonly filter?: IndexFilter;
  /** Divides failed commands by their output, and quotes it. */
  readonly byOutput?: boolean;
  /** Leaves out `common.tag`, for which the tags of all successes may have to be read. */
  readonly withoutTags?: boolean;
}

/** Groups the failures since a given time by cause, most frequent first. */
export function failuresSince(rows: IndexRows, query: FailuresAsked): readonly FailureGroup[] {
  const works = numberWorks(rows);
  const { tallies, counted } = tallyFailures(rows, query, works);
  if (tallies.length === 0) return [];
  const successes = successesByWork(rows, new Set(tallies.map(({ work }) => work)), works);
  const tags = query.withoutTags ? [] : sharedTags(rows, tallies, works);
  return tallies.map((tally, at) => {
    const failures = new PlaceCounts(rows, tally.cells, counted);
    const tag = tags[at];
    return toGroup(rows, tally, {
      ...failures.apartFrom(successes.get(tally.work)),
      ...(tag !== undefined && { tag }),
    });
  });
}

/** Returns the largest groups, and the number of matching tasks per cell. */
function tallyFailures(
  rows: IndexRows,
  { since, now, filter = {}, byOutput = false }: FailuresAsked,
  works: Uint16Array,
): { readonly tallies: readonly Tally[]; readonly counted: Uint32Array } {
  const { cells } = rows;
  const { cell, at } = rows.columns;
  const { state } = cells;
  const tallies: Tally[] = [];
  const numbers = new Map<string, number>();
  const [counted, ofCell] = [new Uint32Array(cells.size), new Uint32Array(cells.size)];
  const begin = (number: number) => {
    const work = works[cells.kind[number] as number] as number;
    const { byOutput: output, ...general } = rows.causes.at(cells.cause[number] as number) as ErrorCause;
    const cause = byOutput && output ? joinCauses(general, output) : general;
    const group = numbers.getOrInsert(`${cause.id} ${work}`, numbers.size);
    if (group === tallies.length) tallies.push(emptyTally(work, cause));
    tallies[group]?.cells.push(number);
    ofCell[number] = group;
  };
  const spanMs = Math.max(1, now - since);
  const add = (block: Uint32Array) => {
    for (let place = 0; place < block.length; place += 1) {
      const row = block[place] as number;
      const number = cell[row] as number;
      const hasEnded = (state[number] as number) > STATE_NUMBERS.running;
      const endedAt = at[row] as number;
      if (hasEnded && endedAt < since) continue;
      if (counted[number] === 0) begin(number);
      counted[number] = (counted[number] as number) + 1;
      const tally = tallies[ofCell[number] as number] as Tally;
      tally.failed.push(row);
      if (hasEnded) addFinished(tally, { row, endedAt, part: ((endedAt - since) * TIMELINE_INTERVALS) / spanMs });
      else addRetrying(tally, row);
    }
  };
  const failing = cells.fitting({ state: FAILING, cause: rows.causes.fitting(() => true) });
  for (const block of selectRows(rows, filter).where(inCells(rows, failing)).oldestFirst()) add(block);
  return { tallies: tallies.sort((a, b) => b.tasks + b.again - a.tasks - a.again).slice(0, GROUPS_MAX), counted };
}

function joinCauses({ message }: Cause, output: Cause): Cause {
  return { ...output, message: output.message === '' ? message : `${message}: ${output.message}` };
}

function addRetrying(tally: Tally, row: number): void {
  tally.again += 1;
  if (tally.tasks === 0) tally.latest = row;
}

function addFinished(tally: Tally, { row, endedAt, part }: { row: number; endedAt: number; part: number }): void {
  tally.tasks += 1;
  const place = Math.min(TIMELINE_INTERVALS - 1, Math.max(0, Math.floor(part)));
  tally.timeline[place] = (tally.timeline[place] as number) + 1;
  tally.firstAt = Math.min(tally.firstAt, endedAt);
  if (endedAt < tally.lastAt) return;
  tally.lastAt = endedAt;
  tally.latest = row;
}

function emptyTally(work: number, cause: Cause): Tally {
  const timeline = new Array<number>(TIMELINE_INTERVALS).fill(0);
  const firstAt = Number.POSITIVE_INFINITY;
  return { work, cause, cells: [], tasks: 0, again: 0, firstAt, lastAt: 0, latest: 0, failed: [], timeline };
}

function toGroup(rows: IndexRows, tally: Tally, common: FailureGroup['common']): FailureGroup {
  const { kind } = rows.valuesAt(tally.latest);
  const { handler, command } = kind ?? {};
  return {
    cause: tally.cause,
    work: { ...(handler !== undefined && { handler }), ...(command !== undefined && { command }) },
    tasks: tally.tasks,
    again: tally.again,
    ...(tally.tasks > 0 && { firstAt: tally.firstAt, lastAt: tally.lastAt }),
    latest: rows.idOf(tally.latest),
    common,
    timeline: tally.timeline,
  };
}

/** Maps each kind to a number that identifies its handler or program. */
function numberWorks({ kinds }: IndexRows): Uint16Array {
  const names = new Map<string, number>();
  return Uint16Array.from({ length: kinds.size }, (_, number) => {
    const { handler, command } = kinds.at(number) ?? {};
    const name = handler === undefined ? `$ ${command ?? ''}` : handler;
    const known = names.get(name) ?? names.size;
    names.set(name, known);
    return known;
  });
}

/** Counts where the successes of the given handlers ran. */
function successesByWork(
  rows: IndexRows,
  query: ReadonlySet<number>,
  works: Uint16Array,
): ReadonlyMap<number, PlaceCounts> {
  const { cells } = rows;
  const ofWork = new Map([...query].map((work) => [work, [] as number[]]));
  const ofKind = Array.from(works, (work) => ofWork.get(work));
  for (const cell of cells.among(cellMask(rows, { state: ['succeeded'] })))
    ofKind[cells.kind[cell] as number]?.push(cell);
  const found = [...ofWork].filter(([, succeeded]) => succeeded.length > 0);
  return new Map(found.map(([work, succeeded]) => [work, new PlaceCounts(rows, succeeded, cells.tasks)]));
}
