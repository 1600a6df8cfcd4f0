import type { Interned } from './interned.ts';
import { STATE_NUMBERS } from './task-row.ts';

/** What tasks are counted by. Each is a number: of a state, or in a table of the rows. */
const DIMENSIONS = ['state', 'kind', 'worker', 'cause'] as const;
/** One of them. */
export type Dimension = (typeof DIMENSIONS)[number];
/** What all tasks of a cell have. */
export type Cell = Readonly<Record<Dimension, number>>;

/** The cell of rows that have no task: all its numbers are 0, and nothing is counted in it. */
export const NO_CELL = 0;

const CELLS_MIN = 256;
/** Empty cells are given to others where so many of all are empty; otherwise there is more room, by half. */
const EMPTY_SHARE = 0.25;
const GROWTH = 1.5;
/** The numbers of a dimension are below. */
const VALUES = 65_536;

/**
 * The combinations of state, kind, worker and cause that tasks have, and how many have each: the cells of a data cube. A
 * million tasks have some hundreds or thousands. What is asked of these four is decided for each cell, and a task takes one
 * look-up.
 */
export class TaskCells {
  state = new Uint16Array(CELLS_MIN);
  kind = new Uint16Array(CELLS_MIN);
  worker = new Uint16Array(CELLS_MIN);
  cause = new Uint16Array(CELLS_MIN);
  tasks = new Uint32Array(CELLS_MIN);
  readonly #numbers = new Map<number, number>();
  #free: number[] = [];

  /** All cells are below. */
  get size(): number {
    return this.tasks.length;
  }

  at(cell: number): Cell {
    return {
      state: this.state[cell] as number,
      kind: this.kind[cell] as number,
      worker: this.worker[cell] as number,
      cause: this.cause[cell] as number,
    };
  }

  /** A task of a cell gets other numbers. Gives the cell that it is in then. */
  move(from: number, change: Partial<Cell>): number {
    const {
      state = this.state[from] as number,
      kind = this.kind[from] as number,
      worker = this.worker[from] as number,
      cause = this.cause[from] as number,
    } = change;
    if (from !== NO_CELL) this.tasks[from] = (this.tasks[from] as number) - 1;
    if (state === STATE_NUMBERS.gone) return NO_CELL;
    const cell = { state, kind, worker, cause };
    const to = this.#numbers.get(keyOf(cell)) ?? this.#add(cell);
    this.tasks[to] = (this.tasks[to] as number) + 1;
    return to;
  }

  /** 1 for each cell that fits. @param fitting of some dimensions, 1 for each number that fits */
  fitting(fitting: Partial<Readonly<Record<Dimension, Uint8Array | undefined>>>): Uint8Array {
    const marks = new Uint8Array(this.size).fill(1, NO_CELL + 1);
    for (const dimension of DIMENSIONS) {
      const fits = fitting[dimension];
      const column = this[dimension];
      if (fits === undefined) continue;
      for (let cell = 0; cell < marks.length; cell += 1) if (fits[column[cell] as number] !== 1) marks[cell] = 0;
    }
    return marks;
  }

  /** Those of some cells that have tasks. @param marks 1 for each of them */
  among(marks: Uint8Array): Uint32Array {
    const { tasks } = this;
    const cells = new Uint32Array(marks.length);
    let found = 0;
    for (let cell = 0; cell < marks.length; cell += 1) {
      cells[found] = cell;
      if (marks[cell] === 1 && tasks[cell] !== 0) found += 1;
    }
    return cells.subarray(0, found);
  }

  /** How many tasks have each number of a dimension. @param marks 1 for each cell that counts */
  tasksBy(dimension: Dimension, marks: Uint8Array = this.fitting({})): Uint32Array {
    const { tasks, [dimension]: column } = this;
    const counts = new Uint32Array(VALUES);
    for (let cell = 0; cell < marks.length; cell += 1) {
      const number = column[cell] as number;
      counts[number] = (counts[number] as number) + (marks[cell] as number) * (tasks[cell] as number);
    }
    return counts;
  }

  /** Makes the tables of some dimensions forget what no task has, and takes over their new numbers. */
  renumber(tables: Partial<Readonly<Record<Dimension, Pick<Interned<unknown>, 'keepOnly'>>>>): void {
    for (const dimension of DIMENSIONS) {
      const moved = tables[dimension]?.keepOnly(Uint8Array.from(this.tasksBy(dimension), Math.sign));
      if (moved !== undefined) this[dimension] = this[dimension].map((number) => moved[number] ?? 0);
    }
    this.#freeEmpty();
  }

  #add(cell: Cell): number {
    if (this.#free.length === 0) this.#makeRoom();
    const number = this.#free.pop() as number;
    for (const dimension of DIMENSIONS) this[dimension][number] = cell[dimension];
    this.#numbers.set(keyOf(cell), number);
    return number;
  }

  #makeRoom(): void {
    if (this.among(this.fitting({})).length > (1 - EMPTY_SHARE) * this.size) {
      const size = Math.ceil(this.size * GROWTH);
      for (const dimension of DIMENSIONS) this[dimension] = filled(new Uint16Array(size), this[dimension]);
      this.tasks = filled(new Uint32Array(size), this.tasks);
    }
    this.#freeEmpty();
  }

  #freeEmpty(): void {
    this.#numbers.clear();
    this.#free = [];
    for (let cell = this.size - 1; cell > NO_CELL; cell -= 1) {
      if (this.tasks[cell] === 0) this.#free.push(cell);
      else this.#numbers.set(keyOf(this.at(cell)), cell);
    }
  }
}

/** 51 bits: a number holds them all. */
function keyOf({ state, kind, worker, cause }: Cell): number {
  return ((state * VALUES + kind) * VALUES + worker) * VALUES + cause;
}

function filled<Column extends Uint16Array | Uint32Array>(larger: Column, from: Column): Column {
  larger.set(from);
  return larger;
}
