import { WORDS } from './id-words.ts';

/** How much room there is at first, rows. */
const ROWS_MIN = 1_024;
/** Room grows by half: the last third of it may be empty, and while it grows both are there. */
const GROWTH = 1.5;
/** The columns that have one number for each row. */
const NUMBER_COLUMNS = ['cell', 'unread', 'seen', 'suspect', 'attempts', 'keys', 'at', 'tookMs'] as const;

type Column = TaskColumns['ids' | (typeof NUMBER_COLUMNS)[number]];

/** One array for each thing that is known of tasks: 39 bytes for each of them. */
export class TaskColumns {
  readonly capacity: number;
  readonly ids: Uint32Array;
  /** Its state, kind, worker and cause, as one number. */
  readonly cell: Uint32Array;
  /** What is still to be read of it, as bits. */
  readonly unread: Uint8Array;
  /** In which comparison with the coordinator it was last seen. */
  readonly seen: Uint8Array;
  /** 1 where it may have changed without notice, and is to be read again. */
  readonly suspect: Uint8Array;
  readonly attempts: Uint16Array;
  /** The keys that limit it, as long as it is open. */
  readonly keys: Uint16Array;
  /** When it may start, was started, or has ended: what its state says. */
  readonly at: Float64Array;
  /** How long the last attempt ran, milliseconds; below 0 when that is not known. */
  readonly tookMs: Float32Array;

  constructor(capacity: number = ROWS_MIN) {
    this.capacity = capacity;
    this.ids = new Uint32Array(capacity * WORDS);
    this.cell = new Uint32Array(capacity);
    this.unread = new Uint8Array(capacity);
    this.seen = new Uint8Array(capacity);
    this.suspect = new Uint8Array(capacity);
    this.attempts = new Uint16Array(capacity);
    this.keys = new Uint16Array(capacity);
    this.at = new Float64Array(capacity);
    this.tookMs = new Float32Array(capacity);
  }

  /** The same with more room. */
  grown(): TaskColumns {
    return this.#resized(Math.ceil(this.capacity * GROWTH));
  }

  /**
   * Only these rows, in this order. They move within the columns, so that no second copy of all is made.
   *
   * @param used so many rows there were
   */
  picked(rows: Uint32Array, used: number): TaskColumns {
    const moving = new Float64Array(rows.length);
    const pick = (column: Column, width: number, part: number) => {
      for (let to = 0; to < rows.length; to += 1) moving[to] = column[(rows[to] as number) * width + part] as number;
      for (let to = 0; to < rows.length; to += 1) column[to * width + part] = moving[to] as number;
    };
    for (let word = 0; word < WORDS; word += 1) pick(this.ids, WORDS, word);
    for (const name of NUMBER_COLUMNS) {
      pick(this[name], 1, 0);
      this[name].fill(0, rows.length, used);
    }
    const enough = Math.max(ROWS_MIN, Math.ceil(rows.length * GROWTH));
    return this.capacity > 2 * enough ? this.#resized(enough) : this;
  }

  #resized(capacity: number): TaskColumns {
    const resized = new TaskColumns(capacity);
    resized.ids.set(this.ids.subarray(0, capacity * WORDS));
    for (const name of NUMBER_COLUMNS) resized[name].set(this[name].subarray(0, capacity));
    return resized;
  }
}
