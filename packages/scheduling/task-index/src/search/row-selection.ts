/** Rows are tested in blocks that stay in the CPU cache from one test to the next. */
const BLOCK_ROWS = 4_096;

/** Compacts the passing rows to the start of a block, in order, and returns that prefix. */
export type RowTest = (block: Uint32Array) => Uint32Array;

/**
 * A vectorized scan: the rows that pass all tests, one block at a time. Each test is a tight loop over a column,
 * because a function call per row would be ten times slower. A block is valid until the next is read.
 */
export class RowSelection {
  readonly #order: Uint32Array;
  readonly #tests: readonly RowTest[];

  /** @param order the candidate rows, oldest first */
  constructor(order: Uint32Array, tests: readonly RowTest[]) {
    this.#order = order;
    this.#tests = tests;
  }

  /** Returns a selection with one more test. */
  where(test: RowTest): RowSelection {
    return new RowSelection(this.#order, [test, ...this.#tests]);
  }

  *oldestFirst(): Generator<Uint32Array> {
    const block = new Uint32Array(Math.min(BLOCK_ROWS, this.#order.length));
    for (let from = 0; from < this.#order.length; from += BLOCK_ROWS)
      yield this.#passing(this.#order.subarray(from, from + BLOCK_ROWS), block);
  }

  /** Returns up to `limit` rows, newest first. */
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

/** A half-open range of rows. */
export interface RowSpan {
  readonly from: number;
  readonly to: number;
}

/**
 * Splits all rows into spans for an unordered scan. V8 optimizes a function called per span sooner than one long loop.
 */
export function* splitIntoSpans(rows: number): Generator<RowSpan> {
  for (let from = 0; from < rows; from += BLOCK_ROWS) yield { from, to: Math.min(rows, from + BLOCK_ROWS) };
}

/** Passes the rows whose value in a column has a 1 in the mask `fitting`. */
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

/** Passes the rows whose value in a column is between `least` and `most`, inclusive. */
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

/** Passes the rows marked with 1. `marks` may be shorter than the number of rows. */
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
