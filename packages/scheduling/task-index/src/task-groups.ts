import type { TaskId } from '@reeve/tasks';
import type { Cause } from './cause.ts';
import { DenseNumbers } from './columns/dense-numbers.ts';
import type { CellValues, IndexRows } from './columns/index-rows.ts';
import type { Interned } from './columns/interned.ts';
import type { IndexFilter } from './search/index-filter.ts';
import { cellMask, selectRows } from './search/row-filter.ts';
import { type IndexedState, STATES, type TaskKind } from './task-row.ts';

/** The attributes by which tasks can be grouped. */
export const GROUP_KEYS = ['state', 'queue', 'handler', 'command', 'schedule', 'cause', 'worker', 'host'] as const;
export type GroupKey = (typeof GROUP_KEYS)[number];

/** Tasks with equal values for the group keys. */
export interface TaskGroup extends Partial<Readonly<Record<Exclude<GroupKey, 'state'>, string>>> {
  readonly state?: IndexedState;
  /** The error behind `cause`. */
  readonly error?: Pick<Cause, 'code' | 'message'>;
  readonly tasks: number;
  /** The first and last submission times. */
  readonly firstAt: number;
  readonly lastAt: number;
  readonly latest: TaskId;
}

/** The groups, largest first, and the total number of tasks. */
export interface TaskGroups {
  readonly groups: readonly TaskGroup[];
  readonly tasks: number;
}

/** Maximum number of groups returned. */
const GROUPS_MAX = 1_000;

/** Indexed by group: its task count, its first and last submission times, and its newest row. */
interface Tallies {
  readonly tasks: Uint32Array;
  readonly firstAt: Float64Array;
  readonly lastAt: Float64Array;
  readonly last: Uint32Array;
  /** The non-empty groups, ordered by their oldest task. */
  readonly found: number[];
}

/** Groups and counts the matching tasks by one to three keys. */
export function groupTasks(rows: IndexRows, filter: IndexFilter, by: readonly GroupKey[]): TaskGroups {
  const { ofCell, size } = assignGroups(rows, rows.cells.among(cellMask(rows, filter)), by);
  const [tasks, last] = [new Uint32Array(size), new Uint32Array(size)];
  const tallies: Tallies = { tasks, firstAt: new Float64Array(size), lastAt: new Float64Array(size), last, found: [] };
  const groups = { rows, ofCell };
  for (const block of selectRows(rows, filter).oldestFirst()) countInto(tallies, block, groups);
  return {
    groups: largestGroups(tallies).map((group) => toGroup(rows, { ...tallies, group }, by)),
    tasks: tasks.reduce((sum, count) => sum + count, 0),
  };
}

function countInto(
  { tasks, firstAt, lastAt, last, found }: Tallies,
  block: Uint32Array,
  { rows, ofCell }: { readonly rows: IndexRows; readonly ofCell: Uint32Array },
): void {
  const { cell } = rows.columns;
  for (let at = 0; at < block.length; at += 1) {
    const row = block[at] as number;
    const group = ofCell[cell[row] as number] as number;
    const before = tasks[group] as number;
    tasks[group] = before + 1;
    if (before === 0) found.push(group);
    // The rows are in the order of their ids, and a child's id has the time of its parent's.
    const time = rows.submittedAtOf(row);
    if (before === 0 || time < (firstAt[group] as number)) firstAt[group] = time;
    if (time < (lastAt[group] as number)) continue;
    lastAt[group] = time;
    last[group] = row;
  }
}

/** Ties go to the group with the oldest task, so that every console shows the same order. */
function largestGroups({ tasks, found }: Tallies): readonly number[] {
  const least = tasks.slice().sort().at(-GROUPS_MAX) ?? 0;
  const large = found.filter((group) => (tasks[group] as number) >= least);
  return large.sort((a, b) => (tasks[b] as number) - (tasks[a] as number)).slice(0, GROUPS_MAX);
}

function toGroup(rows: IndexRows, tallies: Tallies & { readonly group: number }, by: readonly GroupKey[]): TaskGroup {
  const { group } = tallies;
  const last = tallies.last[group] as number;
  const all = rows.valuesAt(last);
  const values = by.map((key) => [key, valueIn(all, key)]).filter(([, value]) => value !== undefined);
  const cause = by.includes('cause') ? all.cause : undefined;
  return {
    ...(Object.fromEntries(values) as Partial<TaskGroup>),
    ...(cause && { error: { code: cause.code, message: cause.message } }),
    tasks: tallies.tasks[group] as number,
    firstAt: tallies.firstAt[group] as number,
    lastAt: tallies.lastAt[group] as number,
    latest: rows.idOf(last),
  };
}

function valueIn({ state, kind, worker, cause }: CellValues, key: GroupKey): string | undefined {
  if (key === 'state') return state;
  if (key === 'cause') return cause?.id;
  if (key === 'worker') return worker?.workerId;
  return key === 'host' ? worker?.host : kind?.[key];
}

/** Assigns each cell a group number below `size`. */
function assignGroups(
  rows: IndexRows,
  cells: Uint32Array,
  by: readonly GroupKey[],
): { readonly ofCell: Uint32Array; readonly size: number } {
  const ofCell = new Uint32Array(rows.cells.size);
  let size = 1;
  // Each dimension subdivides the groups so far.
  for (const { column, values, size: parts } of buildNumberings(rows, by)) {
    const divided = new DenseNumbers(size * parts);
    for (let at = 0; at < cells.length; at += 1) {
      const cell = cells[at] as number;
      ofCell[cell] = divided.numberOf((ofCell[cell] as number) * parts + (values[column[cell] as number] as number));
    }
    size = Math.max(1, divided.size);
  }
  return { ofCell, size };
}

/** Maps the values of one cell column to group numbers. */
interface Numbering extends Table {
  readonly column: Uint16Array;
}

/** Keys stored in the same column share one lookup. */
function buildNumberings(rows: IndexRows, by: readonly GroupKey[]): readonly Numbering[] {
  const { state, cause, kind, worker } = rows.cells;
  const ofKind = by.filter((key) => !['state', 'cause', 'worker', 'host'].includes(key));
  const ofWorker = by.filter((key) => key === 'worker' || key === 'host');
  return [
    ...(by.includes('state') ? [{ column: state, ...identityTable(STATES.length) }] : []),
    ...(by.includes('cause') ? [{ column: cause, ...numberByFields(rows.causes, ['id']) }] : []),
    ...(ofKind.length > 0 ? [{ column: kind, ...numberByFields(rows.kinds, ofKind as (keyof TaskKind)[]) }] : []),
    ...(ofWorker.length > 0 ? [{ column: worker, ...numberByFields(rows.workers, ofWorker.map(fieldOfWorker)) }] : []),
  ];
}

const fieldOfWorker = (key: GroupKey) => (key === 'worker' ? 'workerId' : 'host');

/** Numbers a table's values, giving the same number to values that agree on `fields`. */
function numberByFields<T extends object>(table: Interned<T>, fields: readonly (keyof T)[]): Table {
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

function identityTable(size: number): Table {
  return { values: Uint16Array.from({ length: size }, (_, number) => number), size };
}

interface Table {
  readonly values: Uint16Array;
  /** An exclusive upper bound on the values. */
  readonly size: number;
}
