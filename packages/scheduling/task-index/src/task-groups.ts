import type { TaskId } from '@reeve/tasks';
import type { Cause } from './cause.ts';
import { DenseNumbers } from './dense-numbers.ts';
import type { IndexFilter } from './index-filter.ts';
import type { CellValues, IndexRows } from './index-rows.ts';
import type { Interned } from './interned.ts';
import { cellsOf, rowsOf } from './row-filter.ts';
import { type IndexedState, STATES, type TaskKind } from './task-row.ts';

/** By what tasks can be put together. */
export const GROUP_KEYS = ['state', 'queue', 'handler', 'command', 'schedule', 'cause', 'worker', 'host'] as const;
/** One of them. */
export type GroupKey = (typeof GROUP_KEYS)[number];

/** Tasks that have the same. */
export interface TaskGroup extends Partial<Readonly<Record<Exclude<GroupKey, 'state'>, string>>> {
  readonly state?: IndexedState;
  /** The error behind `cause`. */
  readonly error?: Pick<Cause, 'code' | 'message'>;
  readonly tasks: number;
  /** When the first and the last of them were submitted. */
  readonly firstAt: number;
  readonly lastAt: number;
  readonly latest: TaskId;
}

/** Groups, the largest first, and how many tasks there are in all. */
export interface TaskGroups {
  readonly groups: readonly TaskGroup[];
  readonly tasks: number;
}

/** So many groups are told apart. */
const GROUPS_MAX = 1_000;

/** By the number of a group: how many tasks it has, and the rows of the oldest and the newest. */
interface Tallies {
  readonly tasks: Uint32Array;
  readonly first: Uint32Array;
  readonly last: Uint32Array;
  /** The groups that have tasks, in the order of their oldest. */
  readonly found: number[];
}

/** Counts the tasks that fit, by one to three things. */
export function groupTasks(rows: IndexRows, filter: IndexFilter, by: readonly GroupKey[]): TaskGroups {
  const { ofCell, size } = groupsOfCells(rows, rows.cells.among(cellsOf(rows, filter)), by);
  const [tasks, first, last] = [new Uint32Array(size), new Uint32Array(size), new Uint32Array(size)];
  const tallies: Tallies = { tasks, first, last, found: [] };
  const groups = { cell: rows.columns.cell, ofCell };
  for (const block of rowsOf(rows, filter).oldestFirst()) countInto(tallies, block, groups);
  return {
    groups: largestOf(tallies).map((group) => groupOf(rows, { ...tallies, group }, by)),
    tasks: tasks.reduce((sum, count) => sum + count, 0),
  };
}

function countInto(
  { tasks, first, last, found }: Tallies,
  block: Uint32Array,
  { cell, ofCell }: { readonly cell: Uint32Array; readonly ofCell: Uint32Array },
): void {
  for (let at = 0; at < block.length; at += 1) {
    const row = block[at] as number;
    const group = ofCell[cell[row] as number] as number;
    const before = tasks[group] as number;
    tasks[group] = before + 1;
    last[group] = row;
    if (before > 0) continue;
    first[group] = row;
    found.push(group);
  }
}

/** Of groups that are as large, that with the oldest task stays first: on each console the same. */
function largestOf({ tasks, found }: Tallies): readonly number[] {
  const least = tasks.slice().sort().at(-GROUPS_MAX) ?? 0;
  const large = found.filter((group) => (tasks[group] as number) >= least);
  return large.sort((a, b) => (tasks[b] as number) - (tasks[a] as number)).slice(0, GROUPS_MAX);
}

function groupOf(rows: IndexRows, tallies: Tallies & { readonly group: number }, by: readonly GroupKey[]): TaskGroup {
  const { group } = tallies;
  const last = tallies.last[group] as number;
  const all = rows.valuesAt(last);
  const values = by.map((key) => [key, valueIn(all, key)]).filter(([, value]) => value !== undefined);
  const cause = by.includes('cause') ? all.cause : undefined;
  return {
    ...(Object.fromEntries(values) as Partial<TaskGroup>),
    ...(cause && { error: { code: cause.code, message: cause.message } }),
    tasks: tallies.tasks[group] as number,
    firstAt: rows.timeOf(tallies.first[group] as number),
    lastAt: rows.timeOf(last),
    latest: rows.idOf(last),
  };
}

function valueIn({ state, kind, worker, cause }: CellValues, key: GroupKey): string | undefined {
  if (key === 'state') return state;
  if (key === 'cause') return cause?.id;
  if (key === 'worker') return worker?.workerId;
  return key === 'host' ? worker?.host : kind?.[key];
}

/** Gives some cells the numbers of their groups, which are below `size`. */
function groupsOfCells(
  rows: IndexRows,
  cells: Uint32Array,
  by: readonly GroupKey[],
): { readonly ofCell: Uint32Array; readonly size: number } {
  const ofCell = new Uint32Array(rows.cells.size);
  let size = 1;
  // Each dimension divides the groups of those before it.
  for (const { column, values, size: parts } of numberingsOf(rows, by)) {
    const divided = new DenseNumbers(size * parts);
    for (let at = 0; at < cells.length; at += 1) {
      const cell = cells[at] as number;
      ofCell[cell] = divided.numberOf((ofCell[cell] as number) * parts + (values[column[cell] as number] as number));
    }
    size = Math.max(1, divided.size);
  }
  return { ofCell, size };
}

/** Gives each cell a number that stands for some of its values. */
interface Numbering extends Table {
  readonly column: Uint16Array;
}

/** What stands in one column is looked up together. */
function numberingsOf(rows: IndexRows, by: readonly GroupKey[]): readonly Numbering[] {
  const { state, cause, kind, worker } = rows.cells;
  const ofKind = by.filter((key) => !['state', 'cause', 'worker', 'host'].includes(key));
  const ofWorker = by.filter((key) => key === 'worker' || key === 'host');
  return [
    ...(by.includes('state') ? [{ column: state, ...eachItsOwn(STATES.length) }] : []),
    ...(by.includes('cause') ? [{ column: cause, ...eachItsOwn(rows.causes.size) }] : []),
    ...(ofKind.length > 0 ? [{ column: kind, ...tableOf(rows.kinds, ofKind as (keyof TaskKind)[]) }] : []),
    ...(ofWorker.length > 0 ? [{ column: worker, ...tableOf(rows.workers, ofWorker.map(fieldOfWorker)) }] : []),
  ];
}

const fieldOfWorker = (key: GroupKey) => (key === 'worker' ? 'workerId' : 'host');

/** For each value of a table a number that is the same where these fields are. */
function tableOf<T extends object>(table: Interned<T>, fields: readonly (keyof T)[]): Table {
  const numbers = new Map<string, number>();
  const values = Uint16Array.from({ length: table.size }, (_, at) => {
    const value = table.at(at);
    const key = JSON.stringify(fields.map((field) => value?.[field]));
    const number = numbers.get(key) ?? numbers.size;
    numbers.set(key, number);
    return number;
  });
  return { values, size: numbers.size };
}

function eachItsOwn(size: number): Table {
  return { values: Uint16Array.from({ length: size }, (_, number) => number), size };
}

interface Table {
  readonly values: Uint16Array;
  /** All values are below. */
  readonly size: number;
}
