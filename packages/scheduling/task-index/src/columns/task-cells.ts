import { STATE_NUMBERS } from '../task-row.ts';
import type { Interned } from './interned.ts';

/** The dimensions by which tasks are counted. Each value is a state number or an interned number. */
const DIMENSIONS = ['state', 'kind', 'worker', 'cause'] as const;
export type Dimension = (typeof DIMENSIONS)[number];
/** The values that all tasks in a cell share. */
export type Cell = Readonly<Record<Dimension, number>>;

/** The cell of deleted rows. All its values are 0, and it counts nothing. */
export const NO_CELL = 0;

const CELLS_MIN = 256;
/** When the table is full, empty cells are reused if at least this share is empty. Otherwise it grows by half. */
const EMPTY_SHARE = 0.25;
const GROWTH = 1.5;
/** An exclusive upper bound on the values of a dimension. */
const VALUES = 65_536;

/**
 * A data cube: each combination of state, kind, worker and cause, with its task count. A million tasks have hundreds or
 * thousands of cells. Filters on these dimensions are evaluated per cell, so each task costs one lookup.
 */
export class TaskCells {
  state = new Uint16Array(CELLS_MIN);
  kind = new Uint16Array(CELLS_MIN);
  worker = new Uint16Array(CELLS_MIN);
  cause = new Uint16Array(CELLS_MIN);
  tasks = new Uint32Array(CELLS_MIN);
  readonly #numbers = new Map<number, number>();
  #free: number[] = [];

  /** An exclusive upper bound on cell numbers. */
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

  /** Moves one task to the cell with the changed values, and returns that cell. */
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
    const to = this.#numbers.get(packCell(cell)) ?? this.#add(cell);
    this.tasks[to] = (this.tasks[to] as number) + 1;
    return to;
  }

  /** Returns a mask with 1 for each matching cell. @param fitting a mask of matching values per dimension */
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

  /** Returns the non-empty cells among those masked with 1. */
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

  /** Counts tasks by the values of a dimension. @param marks a mask of the cells to include */
  tasksBy(dimension: Dimension, marks: Uint8Array = this.fitting({})): Uint32Array {
    const { tasks, [dimension]: column } = this;
    const counts = new Uint32Array(VALUES);
    for (let cell = 0; cell < marks.length; cell += 1) {
      const number = column[cell] as number;
      counts[number] = (counts[number] as number) + (marks[cell] as number) * (tasks[cell] as number);
    }
    return counts;
  }

  /** Drops unused values from the given tables, and adopts their new numbers. */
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
    this.#numbers.set(packCell(cell), number);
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
      else this.#numbers.set(packCell(this.at(cell)), cell);
    }
  }
}

/** Packs a cell into 51 bits, which a double holds exactly. */
function packCell({ state, kind, worker, cause }: Cell): number {
  return ((state * VALUES + kind) * VALUES + worker) * VALUES + cause;
}

function filled<Column extends Uint16Array | Uint32Array>(larger: Column, from: Column): Column {
  larger.set(from);
  return larger;
}
