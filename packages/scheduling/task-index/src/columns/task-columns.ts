import { WORDS } from './id-words.ts';

/** The initial capacity in rows. */
const ROWS_MIN = 1_024;
/** Up to a third of the capacity may be unused, and both copies exist while growing. */
const GROWTH = 1.5;
/** The columns with one number per row. */
const NUMBER_COLUMNS = [
  'cell',
  'unread',
  'seen',
  'suspect',
  'suspended',
  'attempts',
  'keys',
  'tenant',
  'signals',
  'at',
  'tookMs',
  'dueAfterMs',
  'spanMs',
] as const;

/** The value in `suspended` of a task whose last worker lacked its branch of a `changed()` call. */
export const HANDED_BACK = 2;

type Column = TaskColumns['ids' | 'childAt' | (typeof NUMBER_COLUMNS)[number]];

/** One typed array per task attribute: 52 bytes per task, and 8 more once any task is a child. */
export class TaskColumns {
  readonly capacity: number;
  readonly ids: Uint32Array;
  /** The cell number, which encodes state, kind, worker and cause. */
  readonly cell: Uint32Array;
  /** Bit flags for the records still to be read. */
  readonly unread: Uint8Array;
  /** The last comparison with the coordinator in which the task was seen. */
  readonly seen: Uint8Array;
  /** 1 if the task may have changed unnoticed and must be read again. */
  readonly suspect: Uint8Array;
  /** 1 if the task's retry record says that it is suspended, or `HANDED_BACK`. */
  readonly suspended: Uint8Array;
  readonly attempts: Uint16Array;
  /** The interned concurrency keys, while the task is unfinished. */
  readonly keys: Uint16Array;
  /** The interned fairness key, while the task is unfinished. */
  readonly tenant: Uint16Array;
  /** The interned names of the signals that a suspended task waits for. */
  readonly signals: Uint16Array;
  /** The due, start or finish time, depending on the state. */
  readonly at: Float64Array;
  /** The duration of the last attempt. Negative if unknown. */
  readonly tookMs: Float32Array;
  /** When the current run became due, relative to the timestamp of the id. NaN until the spec is read. */
  readonly dueAfterMs: Float32Array;
  /** From the start of the first attempt to the finish. NaN if that start is unknown. */
  readonly spanMs: Float32Array;
  /** The submission time of a child, and 0 for any other task. Empty until the first child. */
  childAt = new Float64Array(0);

  constructor(capacity: number = ROWS_MIN) {
    this.capacity = capacity;
    this.ids = new Uint32Array(capacity * WORDS);
    this.cell = new Uint32Array(capacity);
    this.unread = new Uint8Array(capacity);
    this.seen = new Uint8Array(capacity);
    this.suspect = new Uint8Array(capacity);
    this.suspended = new Uint8Array(capacity);
    this.attempts = new Uint16Array(capacity);
    this.keys = new Uint16Array(capacity);
    this.tenant = new Uint16Array(capacity);
    this.signals = new Uint16Array(capacity);
    this.at = new Float64Array(capacity);
    this.tookMs = new Float32Array(capacity);
    this.dueAfterMs = new Float32Array(capacity);
    this.spanMs = new Float32Array(capacity);
  }

  setChildAt(row: number, time: number): void {
    if (this.childAt.length === 0 && time > 0) this.childAt = new Float64Array(this.capacity);
    if (this.childAt.length > 0) this.childAt[row] = time;
  }

  /** Returns a copy with more capacity. */
  grown(): TaskColumns {
    return this.#resized(Math.ceil(this.capacity * GROWTH));
  }

  /**
   * Keeps only these rows, in this order. Reorders one column at a time, to avoid copying them all.
   *
   * @param used the previous number of rows
   */
  picked(rows: Uint32Array, used: number): TaskColumns {
    const moving = new Float64Array(rows.length);
    const pick = (column: Column, width: number, part: number) => {
      for (let to = 0; to < rows.length; to += 1) moving[to] = column[(rows[to] as number) * width + part] as number;
      for (let to = 0; to < rows.length; to += 1) column[to * width + part] = moving[to] as number;
    };
    for (let word = 0; word < WORDS; word += 1) pick(this.ids, WORDS, word);
    for (const name of this.#listColumns()) {
      pick(this[name], 1, 0);
      this[name].fill(0, rows.length, used);
    }
    const enough = Math.max(ROWS_MIN, Math.ceil(rows.length * GROWTH));
    return this.capacity > 2 * enough ? this.#resized(enough) : this;
  }

  #resized(capacity: number): TaskColumns {
    const resized = new TaskColumns(capacity);
    resized.ids.set(this.ids.subarray(0, capacity * WORDS));
    if (this.childAt.length > 0) resized.childAt = new Float64Array(capacity);
    for (const name of this.#listColumns()) resized[name].set(this[name].subarray(0, capacity));
    return resized;
  }

  #listColumns() {
    return this.childAt.length === 0 ? NUMBER_COLUMNS : ([...NUMBER_COLUMNS, 'childAt'] as const);
  }
}
