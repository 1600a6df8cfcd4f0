/** So many rows are looked at together: they stay in the processor's cache from one test to the next. */
const BLOCK_ROWS = 4_096;

/** Moves the rows that pass to the beginning of a block, in their order, and gives that part of it. */
export type RowTest = (block: Uint32Array) => Uint32Array;

/**
 * The rows that pass some tests, a block at a time. Each test is a loop over a column and calls nothing: a function that is
 * called for each of a million rows would take ten times as long. A block is valid until the next one is taken.
 */
export class RowSelection {
  readonly #order: Uint32Array;
  readonly #tests: readonly RowTest[];

  /** @param order the rows that come into question, the oldest task first */
  constructor(order: Uint32Array, tests: readonly RowTest[]) {
    this.#order = order;
    this.#tests = tests;
  }

  /** Those of them that pass another test. */
  where(test: RowTest): RowSelection {
    return new RowSelection(this.#order, [test, ...this.#tests]);
  }

  *oldestFirst(): Generator<Uint32Array> {
    const block = new Uint32Array(Math.min(BLOCK_ROWS, this.#order.length));
    for (let from = 0; from < this.#order.length; from += BLOCK_ROWS)
      yield this.#passing(this.#order.subarray(from, from + BLOCK_ROWS), block);
  }

  /** The newest of them, the newest first. */
  newest(limit: number): readonly number[] {
    const found: number[] = [];
    const block = new Uint32Array(Math.min(BLOCK_ROWS, this.#order.length));
    for (let to = this.#order.length; to > 0 && found.length < limit; to -= BLOCK_ROWS) {
      const passed = this.#passing(this.#order.subarray(Math.max(0, to - BLOCK_ROWS), to), block);
      for (let at = passed.length - 1; at >= 0 && found.length < limit; at -= 1) found.push(passed[at] as number);
    }
    return found;
  }

  count(): number {
    let count = 0;
    for (const block of this.oldestFirst()) count += block.length;
    return count;
  }

  #passing(rows: Uint32Array, block: Uint32Array): Uint32Array {
    block.set(rows);
    return this.#tests.reduce((passed, test) => test(passed), block.subarray(0, rows.length));
  }
}

/** Rows that lie side by side: from the one, to before the other. */
export interface RowSpan {
  readonly from: number;
  readonly to: number;
}

/** All rows, for a look at them in any order. A function that is called for each span is compiled sooner than one long loop. */
export function* spansOf(rows: number): Generator<RowSpan> {
  for (let from = 0; from < rows; from += BLOCK_ROWS) yield { from, to: Math.min(rows, from + BLOCK_ROWS) };
}

/** Passes rows by their number in a column. @param fitting 1 for each number that passes, 0 for all others */
export function withValue(column: Uint8Array | Uint16Array | Uint32Array, fitting: Uint8Array): RowTest {
  return (block) => {
    let passed = 0;
    for (let at = 0; at < block.length; at += 1) {
      const row = block[at] as number;
      block[passed] = row;
      passed += fitting[column[row] as number] as number;
    }
    return block.subarray(0, passed);
  };
}

/** Passes rows whose number in a column is from `least` to `most`. */
export function withinRange(column: Float64Array, [least, most]: readonly [number, number]): RowTest {
  return (block) => {
    let passed = 0;
    for (let at = 0; at < block.length; at += 1) {
      const row = block[at] as number;
      const value = column[row] as number;
      block[passed] = row;
      if (value >= least && value <= most) passed += 1;
    }
    return block.subarray(0, passed);
  };
}

/** Passes rows that have a 1 there; the marks may end before the rows do. */
export function markedIn(marks: Uint8Array): RowTest {
  return (block) => {
    let passed = 0;
    for (let at = 0; at < block.length; at += 1) {
      const row = block[at] as number;
      block[passed] = row;
      if (row < marks.length) passed += marks[row] as number;
    }
    return block.subarray(0, passed);
  };
}
