import type { TaskId } from '@reeve/tasks';
import type { Cause } from './cause.ts';
import type { IndexFilter } from './index-filter.ts';
import type { IndexRows } from './index-rows.ts';
import type { Interned } from './interned.ts';
import { NumberMap } from './number-map.ts';
import { rowsOf } from './row-filter.ts';
import { BLOCK_ROWS } from './row-selection.ts';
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

interface Tally {
  tasks: number;
  readonly first: number;
  last: number;
}

/** Counts the tasks that fit, by one to three things. */
export function groupTasks(rows: IndexRows, filter: IndexFilter, by: readonly GroupKey[]): TaskGroups {
  const numberings = numberingsOf(rows, by);
  const tallies = new NumberMap<Tally>(numberings.reduce((product, { size }) => product * size, 1));
  const numbers = new Float64Array(BLOCK_ROWS);
  for (const block of rowsOf(rows, filter).oldestFirst()) {
    numbers.fill(0);
    for (const numbering of numberings) addDigit(numbers, block, numbering);
    countInto(tallies, block, numbers);
  }
  const found = tallies.values();
  const tasks = found.reduce((sum, tally) => sum + tally.tasks, 0);
  // Of groups that are as large, that with the oldest task stays first: on each console the same.
  const largest = found.sort((a, b) => b.tasks - a.tasks).slice(0, GROUPS_MAX);
  return { groups: largest.map((tally) => groupOf(rows, tally, by)), tasks };
}

/** @param numbers of the groups of these rows */
function countInto(tallies: NumberMap<Tally>, block: Uint32Array, numbers: Float64Array): void {
  for (let at = 0; at < block.length; at += 1) {
    const row = block[at] as number;
    const number = numbers[at] as number;
    const tally = tallies.get(number) ?? tallies.add(number, { tasks: 0, first: row, last: row });
    tally.tasks += 1;
    tally.last = row;
  }
}

function groupOf(rows: IndexRows, { tasks, first, last }: Tally, by: readonly GroupKey[]): TaskGroup {
  const values = Object.fromEntries(by.map((key) => [key, valueIn(rows, key, last)]));
  const cause = by.includes('cause') ? rows.causes.at(rows.columns.cause[last] as number) : undefined;
  return {
    ...(Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined)) as Partial<TaskGroup>),
    ...(cause && { error: { code: cause.code, message: cause.message } }),
    tasks,
    firstAt: rows.timeOf(first),
    lastAt: rows.timeOf(last),
    latest: rows.idOf(last),
  };
}

function valueIn({ columns, kinds, workers, causes }: IndexRows, key: GroupKey, row: number): string | undefined {
  if (key === 'state') return STATES[columns.state[row] as number];
  if (key === 'cause') return causes.at(columns.cause[row] as number)?.id;
  const worker = workers.at(columns.worker[row] as number);
  if (key === 'worker') return worker?.workerId;
  return key === 'host' ? worker?.host : kinds.at(columns.kind[row] as number)?.[key];
}

/** Gives each row a number that stands for some of its values. */
interface Numbering extends Table {
  readonly column: Uint8Array | Uint16Array;
}

/** The number of a group has a digit for each column. */
function addDigit(numbers: Float64Array, block: Uint32Array, { column, values, size }: Numbering): void {
  for (let at = 0; at < block.length; at += 1)
    numbers[at] = (numbers[at] as number) * size + (values[column[block[at] as number] as number] as number);
}

/** What stands in one column is looked up together. */
function numberingsOf(rows: IndexRows, by: readonly GroupKey[]): readonly Numbering[] {
  const { state, cause, kind, worker } = rows.columns;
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
