import {
  BUCKETS,
  buckets,
  type RetryRecord,
  type TaskId,
  type TaskSpec,
  type TaskStatus,
  taskIdTime,
} from '@reeve/tasks';
import type { IndexFilter } from './index-filter.ts';
import { IndexRoom } from './index-room.ts';
import { IndexRows } from './index-rows.ts';
import { kindOf } from './kind-of.ts';
import { Rates } from './rates.ts';
import { rowsOf } from './row-filter.ts';
import { type IndexedState, type IndexedTask, STATE_NUMBERS, STATES, type WorkerPlace } from './task-row.ts';
import { UnreadRows, type UnreadTask } from './unread-rows.ts';

const ATTEMPTS_MAX = 65_535;
const COMPARISONS = 255;
/** Of so many workers the release is remembered, also when they are gone. */
const RELEASES_MAX = 20_000;

/** A page of tasks, the newest first. */
export interface IndexPage {
  readonly tasks: readonly IndexedTask[];
  /** Where the next page begins; none when this was the last. */
  readonly next?: TaskId;
}

/**
 * All tasks, some 50 bytes each. It is told what happens, in any order that ends with the truth, and says what is still to
 * be read. Time is what it is given.
 */
export class TaskIndex {
  readonly rows = new IndexRows();
  readonly rates = new Rates();
  readonly #room: IndexRoom;
  readonly #unread = new UnreadRows(this.rows);
  /** Grows with each change. */
  version = 0;
  #comparison = 0;
  /** 1 for the number of each bucket that is compared. */
  #compared = bucketTable([]);

  /** @param tasksMax beyond so many, the oldest that have ended are left out */
  constructor({ tasksMax }: { readonly tasksMax?: number | undefined } = {}) {
    this.#room = new IndexRoom(tasksMax);
  }

  /** How many tasks there are. */
  get size(): number {
    return this.rows.tasks;
  }

  /** How many tasks have something that is not read yet. */
  get unreadTasks(): number {
    return this.#unread.count;
  }

  has(taskId: TaskId): boolean {
    return this.stateOf(taskId) !== undefined;
  }

  /** Where a task stands, as far as this index knows. */
  stateOf(taskId: TaskId): IndexedState | undefined {
    const row = this.rows.find(taskId);
    const state = row < 0 ? 'gone' : (STATES[this.rows.stateAt(row)] ?? 'gone');
    return state === 'gone' ? undefined : state;
  }

  /** It is there. */
  submitted(taskId: TaskId): void {
    this.#rowOf(taskId);
  }

  /** A worker has it. */
  assigned(taskId: TaskId, worker: WorkerPlace, since: number): void {
    const row = this.#rowOf(taskId);
    this.rows.change(row, { state: STATE_NUMBERS.running, worker: this.rows.workerOf(worker) });
    this.rows.columns.at[row] = since;
  }

  /** Its worker has it no more, and it has not ended: it waits for another attempt. */
  released(taskId: TaskId): void {
    const row = this.#rowOf(taskId);
    this.rows.change(row, { state: STATE_NUMBERS.waiting });
    this.rows.columns.at[row] = 0;
    this.#unread.add(row, 'retry');
  }

  /** Earlier attempts have left something behind. */
  triedBefore(taskId: TaskId): void {
    const row = this.rows.find(taskId);
    if (row >= 0 && this.rows.stateAt(row) === STATE_NUMBERS.waiting) this.#unread.add(row, 'retry');
  }

  /** It has no final status any more: it runs again, or is about to be forgotten. */
  reopened(taskId: TaskId): void {
    const row = this.#rowOf(taskId);
    const { columns } = this.rows;
    this.rows.change(row, { state: STATE_NUMBERS.waiting, cause: 0 });
    columns.at[row] = 0;
    columns.attempts[row] = 0;
    this.#unread.add(row, 'spec');
  }

  /** What is asked of it has changed, such as its queue or its time. */
  rewritten(taskId: TaskId): void {
    const row = this.rows.find(taskId);
    if (row >= 0 && this.rows.stateAt(row) !== STATE_NUMBERS.gone) this.#readAgain(row);
  }

  /** It has ended, and how is still to be read. */
  endedSomehow(taskId: TaskId): void {
    if (this.#room.leavesOut(taskIdTime(taskId)) && !this.has(taskId)) return;
    const row = this.#rowOf(taskId);
    if (!this.#hasEnded(row)) this.#unread.add(row, 'status');
  }

  ended(taskId: TaskId, status: TaskStatus): void {
    const row = this.#rowOf(taskId);
    const { columns } = this.rows;
    const isNews = !this.#hasEnded(row);
    const { outcome, startedAt, finishedAt, attempts, error } = status;
    const cause = error === undefined ? 0 : this.rows.causeOf(error);
    this.rows.change(row, { state: STATE_NUMBERS[outcome], worker: this.rows.workerOf(status), cause });
    columns.at[row] = finishedAt;
    columns.tookMs[row] = startedAt === undefined ? -1 : Math.max(0, finishedAt - startedAt);
    columns.attempts[row] = Math.min(attempts, ATTEMPTS_MAX);
    this.rows.dropKeys(row);
    this.#unread.keepOnly(row, 'spec');
    if (isNews) this.#countEnd(row);
  }

  /** How it ended, as it was read; what has happened meanwhile counts more. */
  learnStatus(taskId: TaskId, status: TaskStatus): void {
    const row = this.rows.find(taskId);
    if (row >= 0 && this.#unread.isTaken(row)) this.ended(taskId, status);
  }

  /** What was asked; `undefined`: there is no such task any more. */
  learnSpec(taskId: TaskId, spec: TaskSpec | undefined): void {
    const row = this.rows.find(taskId);
    if (row < 0 || this.rows.stateAt(row) === STATE_NUMBERS.gone) return;
    this.version += 1;
    if (spec === undefined) return this.#remove(row);
    const { columns, kinds } = this.rows;
    const isNews = this.rows.valuesAt(row).kind === undefined;
    this.rows.change(row, { kind: kinds.numberOf(kindOf(spec)) });
    this.rows.learnTexts(row, spec);
    if (!this.#hasEnded(row)) this.rows.learnKeys(row, spec);
    if (this.rows.stateAt(row) === STATE_NUMBERS.waiting) columns.at[row] = spec.notBefore;
    if (!isNews) return;
    this.rates.note(spec.queue, 'submitted', this.rows.timeOf(row));
    if (this.#hasEnded(row)) this.#countEnd(row);
  }

  /** What earlier attempts left behind, where there is anything. */
  learnRetry(taskId: TaskId, record: RetryRecord | undefined): void {
    const row = this.rows.find(taskId);
    if (row < 0 || !this.#unread.isTaken(row) || record === undefined || this.#hasEnded(row)) return;
    this.version += 1;
    const { columns } = this.rows;
    columns.attempts[row] = Math.min(record.attempts, ATTEMPTS_MAX);
    if (record.lastError !== undefined) this.rows.change(row, { cause: this.rows.causeOf(record.lastError) });
    if (this.rows.stateAt(row) !== STATE_NUMBERS.waiting) return;
    columns.at[row] = record.notBefore;
    const last = record.history?.at(-1);
    if (last !== undefined) this.rows.change(row, { worker: this.rows.workerOf(last) });
  }

  /** Which release a worker runs: failures are compared by it. */
  learnRelease(workerId: string, release: string): void {
    const { releases } = this.rows;
    releases.set(workerId, release);
    const [oldest = workerId] = releases.keys();
    if (releases.size > RELEASES_MAX) releases.delete(oldest);
  }

  /** Takes tasks of which something is to be read, the newest first. */
  takeUnread(limit: number): readonly UnreadTask[] {
    this.rows.tidy();
    return this.#unread.take(limit);
  }

  /** They could not be read. */
  putBack(tasks: readonly UnreadTask[]): void {
    for (const { taskId, parts } of tasks) {
      const row = this.rows.find(taskId);
      if (row >= 0 && this.rows.stateAt(row) !== STATE_NUMBERS.gone)
        for (const part of parts) this.#unread.add(row, part);
    }
  }

  /** All tasks of these buckets that are not seen between this and `endComparison` are gone. */
  startComparison(names: readonly string[] = buckets): void {
    this.#comparison = (this.#comparison % COMPARISONS) + 1;
    this.#compared = bucketTable(names);
    if (names.length === BUCKETS) this.#room.reset();
  }

  /** Takes a task for seen where it is known to be so, as nearly all are in a comparison, and says whether it is. */
  confirm(taskId: TaskId, listedAs: 'open' | 'ended'): boolean {
    const row = this.rows.find(taskId);
    if (row < 0 || this.rows.stateAt(row) === STATE_NUMBERS.gone) return false;
    if (this.#hasEnded(row) !== (listedAs === 'ended')) return false;
    this.rows.columns.seen[row] = this.#comparison;
    return true;
  }

  endComparison(): void {
    const { rows } = this;
    const { seen } = rows.columns;
    for (let row = 0; row < rows.length; row += 1) {
      if (this.#compared[rows.bucketAt(row)] === 0) seen[row] = this.#comparison;
      else if (seen[row] !== this.#comparison && rows.stateAt(row) !== STATE_NUMBERS.gone) this.#remove(row);
    }
    rows.tidy();
  }

  /**
   * News were missed that no comparison of names shows: any open task may have been moved, and in these buckets one that
   * had ended may have run again. They stay as they are known until `recheck` comes to them.
   */
  suspect(rerunIn: readonly string[]): void {
    const { rows } = this;
    const hasRerun = bucketTable(rerunIn);
    for (let row = 0; row < rows.length; row += 1) {
      const isSuspect = this.#hasEnded(row)
        ? hasRerun[rows.bucketAt(row)] === 1
        : rows.stateAt(row) !== STATE_NUMBERS.gone && !this.#unread.has(row, 'spec');
      if (isSuspect) rows.columns.suspect[row] = 1;
    }
  }

  /** Makes some of the suspect tasks unread, the newer ones first, and says how many. */
  recheck(limit: number): number {
    const { suspect } = this.rows.columns;
    let count = 0;
    for (let row = suspect.lastIndexOf(1); row >= 0 && count < limit; row = suspect.lastIndexOf(1, row)) {
      suspect[row] = 0;
      this.#readAgain(row);
      count += 1;
    }
    return count;
  }

  /** The tasks that a worker has, as far as this index knows. */
  running(): readonly TaskId[] {
    return this.ids({ state: ['running'] });
  }

  get(taskId: TaskId): IndexedTask | undefined {
    return this.has(taskId) ? this.rows.taskAt(this.rows.find(taskId)) : undefined;
  }

  /** A page of the tasks that fit, the newest first. @param before only those that are older than this one */
  page(
    filter: IndexFilter,
    { limit, before }: { readonly limit: number; readonly before?: TaskId | undefined },
  ): IndexPage {
    const found = rowsOf(this.rows, filter, before).newest(limit + 1);
    const tasks = found.slice(0, limit).map((row) => this.rows.taskAt(row));
    return found.length > limit ? { tasks, next: (tasks.at(-1) as IndexedTask).taskId } : { tasks };
  }

  /** The ids of the tasks that fit, the newest first. */
  ids(filter: IndexFilter, limit: number = Number.POSITIVE_INFINITY): readonly TaskId[] {
    return rowsOf(this.rows, filter)
      .newest(limit)
      .map((row) => this.rows.idOf(row));
  }

  /**
   * Of the tasks that fit, all are there that were submitted since then, milliseconds since the epoch. `undefined`: simply
   * all; of the others there was no room for some.
   */
  completeTo(filter: IndexFilter): number | undefined {
    return this.#room.completeTo(filter);
  }

  /** How many tasks fit. */
  count(filter: IndexFilter): number {
    return rowsOf(this.rows, filter).count();
  }

  #rowOf(taskId: TaskId): number {
    this.version += 1;
    this.#makeRoom();
    const { row, how } = this.rows.findOrAdd(taskId);
    this.rows.columns.seen[row] = this.#comparison;
    this.#unread.touch(row);
    if (how === 'added') this.#unread.add(row, 'spec');
    return row;
  }

  /** The time of a next attempt counts more than the one that was asked for: it is read with it, and told behind it. */
  #readAgain(row: number): void {
    this.#unread.add(row, 'spec');
    if (this.#hasEnded(row)) this.#unread.add(row, 'status');
    else if (this.rows.stateAt(row) === STATE_NUMBERS.waiting) this.#unread.add(row, 'retry');
  }

  #makeRoom(): void {
    const rows = this.#room.toGiveUp(this.rows);
    if (rows.length === 0) return;
    for (const row of rows) this.#remove(row);
    // While all are compared, nobody else does: there may be many more than there is room for.
    this.rows.tidy();
  }

  #remove(row: number): void {
    this.#unread.remove(row);
    this.rows.remove(row);
  }

  #hasEnded(row: number): boolean {
    return this.rows.stateAt(row) > STATE_NUMBERS.running;
  }

  #countEnd(row: number): void {
    const { state, kind } = this.rows.valuesAt(row);
    // Counted when it is known of which queue it is.
    if (kind === undefined || state === 'cancelled') return;
    const what = state === 'succeeded' ? 'succeeded' : 'failed';
    this.rates.note(kind.queue, what, this.rows.columns.at[row] as number);
  }
}

function bucketTable(names: readonly string[]): Uint8Array {
  const table = new Uint8Array(BUCKETS);
  for (const name of names) table[Number.parseInt(name, 16)] = 1;
  return table;
}
