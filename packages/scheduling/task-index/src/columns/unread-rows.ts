import type { TaskId } from '@reeve/tasks';
import { selectRows } from '../search/row-filter.ts';
import { withValue } from '../search/row-selection.ts';
import type { IndexRows } from './index-rows.ts';

export interface UnreadTask {
  readonly taskId: TaskId;
  readonly parts: readonly UnreadPart[];
}

/** One of a task's records: its spec, final status or retry record. */
export type UnreadPart = 'spec' | 'status' | 'retry';

const BITS = { spec: 1, status: 2, retry: 4 } as const;
const PART_BITS = 7;
/** A read is in progress, and no event has arrived for the task since. */
const TAKEN = 8;
/** Decodes each flag value into its parts. */
const PARTS = Array.from({ length: 2 * TAKEN }, (_, bits) =>
  (['spec', 'status', 'retry'] as const).filter((part) => (bits & BITS[part]) !== 0),
);
const HAS_PARTS = Uint8Array.from(PARTS, (parts) => Number(parts.length > 0));

/** Tracks which records of which rows are unread. */
export class UnreadRows {
  readonly #rows: IndexRows;
  #count = 0;
  /** The submission time of the last task taken. The scan resumes there, or reading would take quadratic time. */
  #takenDownTo = Number.POSITIVE_INFINITY;
  /** Number of newer rows that have become unread since. */
  #newer = 0;

  constructor(rows: IndexRows) {
    this.#rows = rows;
  }

  /** Number of rows with unread records. */
  get count(): number {
    return this.#count;
  }

  has(row: number, part: UnreadPart): boolean {
    return (this.#flags(row) & BITS[part]) !== 0;
  }

  add(row: number, part: UnreadPart): void {
    this.#set(row, this.#flags(row) | BITS[part]);
  }

  /** Clears every unread flag except `part`. */
  keepOnly(row: number, part: UnreadPart): void {
    this.#set(row, this.#flags(row) & BITS[part]);
  }

  remove(row: number): void {
    this.#set(row, 0);
  }

  /** Invalidates a read in progress, because an event arrived for the task. */
  touch(row: number): void {
    this.#rows.columns.unread[row] = this.#flags(row) & PART_BITS;
  }

  /** Whether the row was taken and not touched since. */
  isTaken(row: number): boolean {
    return (this.#flags(row) & TAKEN) !== 0;
  }

  /** Takes the newest unread rows. */
  take(limit: number): readonly UnreadTask[] {
    const rows = this.#rows;
    const hasParts = withValue(rows.columns.unread, HAS_PARTS);
    const wanted = Math.min(limit, this.#count);
    const newer = selectRows(rows, {}).where(hasParts).newest(Math.min(wanted, this.#newer));
    const older = selectRows(rows, { until: this.#takenDownTo + 1 }).where(hasParts);
    const found = [...newer, ...older.newest(wanted - newer.length)];
    const taken = found.map((row) => ({ taskId: rows.idOf(row), parts: PARTS[this.#flags(row)] ?? [] }));
    for (const row of found) this.#set(row, TAKEN);
    const last = found.at(-1);
    if (last === undefined) return taken;
    this.#takenDownTo = rows.timeOf(last);
    this.#newer = 0;
    return taken;
  }

  #flags(row: number): number {
    return this.#rows.columns.unread[row] as number;
  }

  #set(row: number, bits: number): void {
    const more = (HAS_PARTS[bits] as number) - (HAS_PARTS[this.#flags(row)] as number);
    this.#rows.columns.unread[row] = bits;
    this.#count += more;
    if (this.#rows.timeOf(row) > this.#takenDownTo) this.#newer += more;
  }
}
