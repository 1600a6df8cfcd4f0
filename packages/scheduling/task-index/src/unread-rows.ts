import type { TaskId } from '@reeve/tasks';
import type { IndexRows } from './index-rows.ts';
import { rowsOf } from './row-filter.ts';
import { withValue } from './row-selection.ts';

/** What is still to be read of a task. */
export interface UnreadTask {
  readonly taskId: TaskId;
  readonly parts: readonly UnreadPart[];
}

/** A record of a task: what was asked, how it ended, what earlier attempts left behind. */
export type UnreadPart = 'spec' | 'status' | 'retry';

const BITS = { spec: 1, status: 2, retry: 4 } as const;
const PART_BITS = 7;
/** Somebody reads it, and nothing has happened to it since. */
const TAKEN = 8;
/** The parts that each number in the column stands for. */
const PARTS = Array.from({ length: 2 * TAKEN }, (_, bits) =>
  (['spec', 'status', 'retry'] as const).filter((part) => (bits & BITS[part]) !== 0),
);
const HAS_PARTS = Uint8Array.from(PARTS, (parts) => Number(parts.length > 0));

/** Which records of which rows are still to be read. */
export class UnreadRows {
  readonly #rows: IndexRows;
  #count = 0;
  /** When the task that was taken last was submitted. The search goes on there, or reading would take quadratic time. */
  #takenDownTo = Number.POSITIVE_INFINITY;
  /** How many that are newer have got something to read since. */
  #newer = 0;

  constructor(rows: IndexRows) {
    this.#rows = rows;
  }

  /** How many rows have something that is not read yet. */
  get count(): number {
    return this.#count;
  }

  has(row: number, part: UnreadPart): boolean {
    return (this.#bitsOf(row) & BITS[part]) !== 0;
  }

  add(row: number, part: UnreadPart): void {
    this.#set(row, this.#bitsOf(row) | BITS[part]);
  }

  /** Nothing else is to be read of it. */
  keepOnly(row: number, part: UnreadPart): void {
    this.#set(row, this.#bitsOf(row) & BITS[part]);
  }

  remove(row: number): void {
    this.#set(row, 0);
  }

  /** Something has happened to it: what is being read of it is out of date. */
  touch(row: number): void {
    this.#rows.columns.unread[row] = this.#bitsOf(row) & PART_BITS;
  }

  /** Whether it was taken, and not touched since. */
  isTaken(row: number): boolean {
    return (this.#bitsOf(row) & TAKEN) !== 0;
  }

  /** Takes the newest. */
  take(limit: number): readonly UnreadTask[] {
    const rows = this.#rows;
    const hasParts = withValue(rows.columns.unread, HAS_PARTS);
    const wanted = Math.min(limit, this.#count);
    const newer = rowsOf(rows, {}).where(hasParts).newest(Math.min(wanted, this.#newer));
    const older = rowsOf(rows, { until: this.#takenDownTo + 1 }).where(hasParts);
    const found = [...newer, ...older.newest(wanted - newer.length)];
    const taken = found.map((row) => ({ taskId: rows.idOf(row), parts: PARTS[this.#bitsOf(row)] ?? [] }));
    for (const row of found) this.#set(row, TAKEN);
    const last = found.at(-1);
    if (last === undefined) return taken;
    this.#takenDownTo = rows.timeOf(last);
    this.#newer = 0;
    return taken;
  }

  #bitsOf(row: number): number {
    return this.#rows.columns.unread[row] as number;
  }

  #set(row: number, bits: number): void {
    const more = (HAS_PARTS[bits] as number) - (HAS_PARTS[this.#bitsOf(row)] as number);
    this.#rows.columns.unread[row] = bits;
    this.#count += more;
    if (this.#rows.timeOf(row) > this.#takenDownTo) this.#newer += more;
  }
}
