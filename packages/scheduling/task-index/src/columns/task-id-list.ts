import type { TaskId } from '@reeve/tasks';
import { RowOrder } from '../search/row-order.ts';
import { readWords, WORDS, writeWords } from './id-words.ts';

const ROWS_MIN = 1_024;

/** A compact list of task ids, 20 bytes each, newest first. */
export class TaskIdList {
  readonly #order = new RowOrder();
  #words = new Uint32Array(ROWS_MIN * WORDS);

  get length(): number {
    return this.#order.length;
  }

  add(taskId: TaskId): void {
    const at = this.#order.length * WORDS;
    if (at === this.#words.length) {
      const larger = new Uint32Array(Math.ceil(this.#order.length * 1.5) * WORDS);
      larger.set(this.#words);
      this.#words = larger;
    }
    writeWords(taskId, this.#words, at);
    this.#order.add(this.#order.length);
  }

  /** Iterates in the order in which the ids were added. */
  *[Symbol.iterator](): Iterator<TaskId> {
    for (let row = 0; row < this.length; row += 1) yield readWords(this.#words, row * WORDS);
  }

  /** Returns the ids at positions `start` to `end`, exclusive. */
  slice(start: number, end: number): readonly TaskId[] {
    const oldestFirst = this.#order.sorted(this.#words);
    const last = oldestFirst.length - start;
    const rows = oldestFirst.subarray(Math.max(0, oldestFirst.length - end), Math.max(0, last));
    return Array.from(rows, (row) => readWords(this.#words, row * WORDS)).reverse();
  }
}
