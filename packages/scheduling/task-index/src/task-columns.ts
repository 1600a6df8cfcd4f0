import { WORDS } from './id-words.ts';

/** How much room there is at first, rows. */
const ROWS_MIN = 1_024;
/** Room grows by half: the last third of it may be empty, and while it grows both are there. */
const GROWTH = 1.5;
/** The columns that have one number for each row. */
const NUMBER_COLUMNS = [
  'state',
  'unread',
  'seen',
  'kind',
  'worker',
  'cause',
  'attempts',
  'keys',
  'at',
  'tookMs',
] as const;

/** One array for each thing that is known of tasks: 45 bytes for each of them. */
export class TaskColumns {
  readonly capacity: number;
  readonly ids: Uint32Array;
  readonly state: Uint8Array;
  /** What is still to be read of it, as bits. */
  readonly unread: Uint8Array;
  /** In which comparison with the coordinator it was last seen. */
  readonly seen: Uint8Array;
  readonly kind: Uint16Array;
  readonly worker: Uint16Array;
  readonly cause: Uint16Array;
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
    this.state = new Uint8Array(capacity);
    this.unread = new Uint8Array(capacity);
    this.seen = new Uint8Array(capacity);
    this.kind = new Uint16Array(capacity);
    this.worker = new Uint16Array(capacity);
    this.cause = new Uint16Array(capacity);
    this.attempts = new Uint16Array(capacity);
    this.keys = new Uint16Array(capacity);
    this.at = new Float64Array(capacity);
    this.tookMs = new Float32Array(capacity);
  }

  /** The same with more room. */
  grown(): TaskColumns {
    const larger = new TaskColumns(Math.ceil(this.capacity * GROWTH));
    larger.ids.set(this.ids);
    for (const name of NUMBER_COLUMNS) larger[name].set(this[name]);
    return larger;
  }

  /** Only these rows, in this order. */
  picked(rows: Uint32Array): TaskColumns {
    const picked = new TaskColumns(Math.max(ROWS_MIN, Math.ceil(rows.length * GROWTH)));
    for (let to = 0; to < rows.length; to += 1) {
      const from = (rows[to] as number) * WORDS;
      for (let word = 0; word < WORDS; word += 1) picked.ids[to * WORDS + word] = this.ids[from + word] as number;
    }
    for (const name of NUMBER_COLUMNS) {
      const [source, target] = [this[name], picked[name]];
      for (let to = 0; to < rows.length; to += 1) target[to] = source[rows[to] as number] as number;
    }
    return picked;
  }
}
