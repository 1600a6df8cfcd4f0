/*
 * A row that cannot be submitted yet is held in a lane, which is named after the cause. The relay's reads of new rows skip held
 * rows, so any number of them delays no other. A row that has to follow a held row joins that row's lane.
 */
import type { TaskId } from '@reeve/tasks';

export const CAPACITY_LANE = 'capacity';
export const BLOBS_LANE = 'blobs';

export const toQueueLane = (queue: string): string => `queue:${queue}`;
/** The queue of one of its subscribers is full. */
export const toEventLane = (event: string): string => `event:${event}`;
export const toSignalsLane = (taskId: TaskId): string => `signals:${taskId}`;

const RETRY_MS = 1_000;
/**
 * The pause before rows that need the blob store are tried again. It is long, because a try can block all other rows
 * until its deadline.
 */
const BLOBS_RETRY_MS = 30_000;
/** The first retry of a lane reads only this many rows, because they will probably be refused again. */
const FIRST_PAGE_ROWS = 16;

/** What the order of rows depends on. */
export interface Ordered {
  readonly seq: number;
  /** Rows that share a key are submitted in order: serial keys, deduplication keys, and the id of a task. */
  readonly keys: readonly string[];
  /** The lanes whose cause would refuse this row too. */
  readonly gates: readonly string[];
}

interface Lane {
  /** No row of the lane has a lower `seq`. */
  head: number;
  /** By key, the `seq` of the last row that has it. */
  readonly lastByKey: Map<string, number>;
  reason: string;
  dueAt: number;
  pageRows: number;
}

/**
 * Tracks the rows that are held back. A *lane* is the group of rows that wait for one cause, such as a full queue. Does
 * no I/O.
 */
export class Lanes {
  readonly #lanes = new Map<string, Lane>();

  get keyCount(): number {
    let count = 0;
    for (const { lastByKey } of this.#lanes.values()) count += lastByKey.size;
    return count;
  }

  has(name: string): boolean {
    return this.#lanes.has(name);
  }

  /** Adds a row to a lane, and returns why the lane waits. */
  hold(
    name: string,
    row: Ordered,
    { reason, now }: { readonly reason?: string | undefined; readonly now: number },
  ): string {
    const lane = this.#lanes.get(name) ?? {
      ...{ head: row.seq, lastByKey: new Map<string, number>(), reason: 'It follows a held row.' },
      ...{ dueAt: now + toRetryMs(name), pageRows: FIRST_PAGE_ROWS },
    };
    this.#lanes.set(name, lane);
    lane.head = Math.min(lane.head, row.seq);
    lane.reason = reason ?? lane.reason;
    for (const key of row.keys) lane.lastByKey.set(key, Math.max(row.seq, lane.lastByKey.get(key) ?? 0));
    return lane.reason;
  }

  /** Returns another lane that may have an earlier row with one of the row's keys. The first of all held rows has none. */
  findPredecessor(row: Ordered, own: string | undefined): string | undefined {
    for (const [name, { head, lastByKey }] of this.#lanes) {
      if (name !== own && head < row.seq && row.keys.some((key) => (lastByKey.get(key) ?? -1) >= head)) return name;
    }
    return undefined;
  }

  /** Lists the lanes to try, those that have waited longest first. */
  listDue(now: number, limit: number): readonly { readonly name: string; readonly pageRows: number }[] {
    return [...this.#lanes]
      .filter(([, { dueAt }]) => dueAt <= now)
      .sort(([, a], [, b]) => a.dueAt - b.dueAt)
      .slice(0, limit)
      .map(([name, { pageRows }]) => ({ name, pageRows }));
  }

  /** Records a try of a lane's first rows. `left` are those that have left it; `reason` is set if its cause persists. */
  advance(name: string, { head, left, reason, now }: Advance): void {
    const lane = this.#lanes.get(name);
    if (lane === undefined) return;
    for (const { seq, keys } of left)
      for (const key of keys) if (lane.lastByKey.get(key) === seq) lane.lastByKey.delete(key);
    lane.head = head;
    lane.reason = reason ?? lane.reason;
    lane.dueAt = reason === undefined ? now : now + toRetryMs(name);
    lane.pageRows = reason === undefined ? 2 * lane.pageRows : FIRST_PAGE_ROWS;
  }

  /** Forgets a lane that has no more rows. */
  close(name: string): void {
    this.#lanes.delete(name);
  }
}

interface Advance {
  readonly head: number;
  readonly left: readonly Ordered[];
  readonly reason: string | undefined;
  readonly now: number;
}

function toRetryMs(name: string): number {
  return name === BLOBS_LANE ? BLOBS_RETRY_MS : RETRY_MS;
}
