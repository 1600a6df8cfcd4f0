import {
  BUCKETS,
  buckets,
  hideTextTokens,
  type RetryRecord,
  type SensitiveHandlers,
  type TaskId,
  type TaskSpec,
  type TaskStatus,
  taskIdTime,
  toTaskProgress,
} from '@reeve/tasks';
import { type CauseSource, findErrorLine } from './cause.ts';
import { IndexCapacity } from './columns/index-capacity.ts';
import { IndexRows } from './columns/index-rows.ts';
import { HANDED_BACK } from './columns/task-columns.ts';
import { UnreadRows, type UnreadTask } from './columns/unread-rows.ts';
import { Rates } from './rates.ts';
import type { IndexFilter } from './search/index-filter.ts';
import { findEarliestIdTime, selectRows } from './search/row-filter.ts';
import { decodeLink, encodeAnyLink, hasLink } from './search/tag-text.ts';
import { getDueAt } from './statistics/aggregate.ts';
import { TaskStatistics } from './statistics/task-statistics.ts';
import { extractKind } from './task-kind.ts';
import { type IndexedState, type IndexedTask, STATE_NUMBERS, STATES, type WorkerPlace } from './task-row.ts';

const ATTEMPTS_MAX = 65_535;
const COMPARISONS = 255;
/** Further errors stay masked. */
const HELD_ERRORS_MAX = 50_000;
/** More than a cause depends on. */
const HELD_MESSAGE_MAX = 1_000;
/** Maximum number of workers whose release is remembered, including departed ones. */
const RELEASES_MAX = 20_000;

interface TaskIndexOptions {
  /** The capacity, beyond which the oldest finished tasks are evicted. */
  readonly tasksMax?: number | undefined;
  /** Keeps sensitive values out of the search texts, and the error messages of their tasks out of the causes. */
  readonly sensitive?: SensitiveHandlers | undefined;
}

/** A page of tasks, newest first. */
export interface IndexPage {
  readonly tasks: readonly IndexedTask[];
  /** The cursor for the next page. Absent on the last page. */
  readonly next?: TaskId;
}

/**
 * An in-memory index of all tasks, about 60 bytes each. The caller feeds it events in any order, as long as the last
 * one reflects the current state, and reads the records that it reports as unread. It has no clock of its own.
 */
export class TaskIndex {
  readonly rows = new IndexRows();
  readonly rates = new Rates();
  readonly statistics = new TaskStatistics(this.rows);
  readonly #capacity: IndexCapacity;
  readonly #unread = new UnreadRows(this.rows);
  /** Incremented on every change. */
  version = 0;
  #comparison = 0;
  #mayHaveSuspects = false;
  /** A mask of the buckets in the current comparison. */
  #compared = bucketTable([]);
  /** The errors of tasks whose spec is unread. Only the spec tells whether their messages may be shown. */
  readonly #heldErrors = new Map<TaskId, CauseSource>();
  #hasMasked = false;

  constructor({ tasksMax, sensitive }: TaskIndexOptions = {}) {
    this.#capacity = new IndexCapacity(tasksMax);
    this.rows.sensitive = sensitive;
  }

  /** Applies new declarations. The tasks that they concern lose their text and message at once, and are read again. */
  mask(sensitive: SensitiveHandlers): void {
    const { rows } = this;
    const isChanged = rows.sensitive === undefined ? () => true : sensitive.compare(rows.sensitive);
    rows.sensitive = sensitive;
    if (isChanged === undefined) return;
    this.version += 1;
    for (let row = 0; row < rows.length; row += 1) {
      if (rows.stateAt(row) === STATE_NUMBERS.gone) continue;
      const { kind, cause } = rows.valuesAt(row);
      if (kind === undefined || kind.command !== undefined || !isChanged(kind.handler ?? '')) continue;
      rows.payloads.remove(row);
      const masked = cause && { cause: rows.causeOf(cause, { isMasked: true }) };
      rows.change(row, { kind: rows.kinds.numberOf({ ...kind, isMasked: true }), ...masked });
      this.#hasMasked = true;
      this.#readAgain(row);
    }
  }

  /** Whether the task is known to have no sensitive paths. */
  isPlain(taskId: TaskId): boolean {
    return this.has(taskId) && this.#isMasked(this.rows.find(taskId)) === false;
  }

  /** Number of tasks. */
  get size(): number {
    return this.rows.tasks;
  }

  /** Number of tasks with unread records. */
  get unreadTasks(): number {
    return this.#unread.count;
  }

  /** Number of tasks that `recheck` has not reached. Takes time in proportion to the size of the index. */
  countSuspects(): number {
    return this.rows.columns.suspect.subarray(0, this.rows.length).reduce((sum, flag) => sum + flag, 0);
  }

  has(taskId: TaskId): boolean {
    return this.stateOf(taskId) !== undefined;
  }

  /** Returns a task's last known state. */
  stateOf(taskId: TaskId): IndexedState | undefined {
    const row = this.rows.find(taskId);
    const state = row < 0 ? 'gone' : (STATES[this.rows.stateAt(row)] ?? 'gone');
    return state === 'gone' ? undefined : state;
  }

  /** Records that a task exists. */
  submitted(taskId: TaskId): void {
    this.#touchRow(taskId);
  }

  /** Records that a task was assigned to a worker. */
  assigned(taskId: TaskId, worker: WorkerPlace, since: number): void {
    const row = this.#touchOpenRow(taskId);
    this.rows.change(row, { state: STATE_NUMBERS.running, worker: this.rows.workerOf(worker) });
    this.rows.columns.at[row] = since;
    this.rows.learnSignals(row, []);
  }

  /** Records that a task left its worker unfinished, and waits for another attempt. */
  released(taskId: TaskId): void {
    const row = this.#touchOpenRow(taskId);
    this.rows.change(row, { state: STATE_NUMBERS.waiting });
    this.rows.columns.at[row] = 0;
    this.#unread.add(row, 'retry');
  }

  /** Records that a task has a retry record. */
  triedBefore(taskId: TaskId): void {
    const row = this.rows.find(taskId);
    if (row >= 0 && this.rows.stateAt(row) === STATE_NUMBERS.waiting) this.#unread.add(row, 'retry');
  }

  /** Records that a task's final status was deleted: it runs again, or is about to be removed. */
  reopened(taskId: TaskId): void {
    const row = this.#touchRow(taskId);
    const { columns } = this.rows;
    this.rows.change(row, { state: STATE_NUMBERS.waiting, cause: 0 });
    this.#heldErrors.delete(taskId);
    columns.at[row] = 0;
    columns.attempts[row] = 0;
    columns.suspended[row] = 0;
    this.statistics.opened(row);
    this.#unread.add(row, 'spec');
  }

  /** Records that a task's spec changed, for example its queue or due time. */
  rewritten(taskId: TaskId): void {
    const row = this.rows.find(taskId);
    if (row >= 0 && this.rows.stateAt(row) !== STATE_NUMBERS.gone) this.#readAgain(row);
  }

  /** Records that a task has finished, with a status that is still to be read. */
  endedSomehow(taskId: TaskId): void {
    if (this.#capacity.isEvicted(taskIdTime(taskId)) && !this.has(taskId)) return;
    const row = this.#touchRow(taskId);
    if (!this.#hasEnded(row)) this.#unread.add(row, 'status');
  }

  ended(taskId: TaskId, status: TaskStatus): void {
    const row = this.#touchRow(taskId);
    const { columns } = this.rows;
    const isNew = !this.#hasEnded(row);
    const { outcome, startedAt, finishedAt, attempts, resumptions = 0, error } = status;
    this.#heldErrors.delete(taskId);
    const cause = error === undefined ? 0 : this.#toCause(row, error);
    this.rows.change(row, { state: STATE_NUMBERS[outcome], worker: this.rows.workerOf(status), cause });
    columns.at[row] = finishedAt;
    columns.tookMs[row] = startedAt === undefined ? -1 : Math.max(0, finishedAt - startedAt);
    columns.attempts[row] = Math.min(attempts - resumptions, ATTEMPTS_MAX);
    this.rows.dropKeys(row);
    this.#unread.keepOnly(row, 'spec');
    if (!isNew) return;
    this.#countEnd(row);
    this.statistics.finished(row, status);
  }

  /** Applies a status that was read. If an event arrived meanwhile, either may be newer, so the status is read again. */
  learnStatus(taskId: TaskId, status: TaskStatus): void {
    const row = this.rows.find(taskId);
    if (row >= 0 && this.#unread.isTaken(row)) this.ended(taskId, status);
    else this.putBack([{ taskId, parts: ['status'] }]);
  }

  /**
   * Applies a spec that was read. `undefined` means that the task no longer exists.
   *
   * @param retriedAt when the task was retried by hand, if it was
   */
  learnSpec(taskId: TaskId, spec: TaskSpec | undefined, retriedAt?: number): void {
    const row = this.rows.find(taskId);
    if (row < 0 || this.rows.stateAt(row) === STATE_NUMBERS.gone) return;
    this.version += 1;
    if (spec === undefined) return this.#remove(row);
    const { columns, kinds } = this.rows;
    const isNew = this.rows.valuesAt(row).kind === undefined;
    const masks = this.rows.sensitive?.findMasks(spec);
    const kind = masks === undefined ? extractKind(spec) : { ...extractKind(spec), isMasked: true as const };
    this.rows.change(row, { kind: kinds.numberOf(kind) });
    this.#hasMasked ||= masks !== undefined;
    const error = this.#heldErrors.get(taskId) ?? (masks && this.rows.valuesAt(row).cause);
    this.#heldErrors.delete(taskId);
    if (error !== undefined) this.rows.change(row, { cause: this.#toCause(row, error) });
    this.rows.learnOrigin(row, spec);
    this.rows.learnTexts(row, spec, masks);
    if (!this.#hasEnded(row)) this.rows.learnKeys(row, spec);
    if (this.rows.stateAt(row) === STATE_NUMBERS.waiting) columns.at[row] = spec.notBefore;
    this.statistics.learnDueAt(row, getDueAt(spec, retriedAt));
    if (!isNew) return;
    this.rates.note(spec.queue, 'submitted', this.rows.submittedAtOf(row));
    this.statistics.aggregates.addSubmitted(kind, spec.submittedAt);
    if (this.#hasEnded(row)) this.#countEnd(row);
  }

  /** Applies a retry record that was read, if there is one. */
  learnRetry(taskId: TaskId, record: RetryRecord | undefined): void {
    const row = this.rows.find(taskId);
    if (row < 0 || record === undefined || this.#hasEnded(row)) return;
    if (!this.#unread.isTaken(row)) return this.putBack([{ taskId, parts: ['retry'] }]);
    this.version += 1;
    const { columns } = this.rows;
    columns.attempts[row] = Math.min(record.attempts - (record.resumptions ?? 0), ATTEMPTS_MAX);
    const isHandedBack = record.suspended?.missingChange !== undefined;
    columns.suspended[row] = isHandedBack ? HANDED_BACK : Number(record.suspended !== undefined);
    const { lastError } = record;
    if (lastError !== undefined && toTaskProgress(record).lastEnd !== 'deferral')
      this.rows.change(row, { cause: this.#toCause(row, lastError) });
    if (this.rows.stateAt(row) !== STATE_NUMBERS.waiting) return;
    columns.at[row] = record.notBefore;
    this.rows.learnSignals(row, record.suspended?.signals ?? []);
    const last = record.history?.at(-1);
    if (last !== undefined) this.rows.change(row, { worker: this.rows.workerOf(last) });
  }

  /** Records a worker's release, by which failures are compared. */
  learnRelease(workerId: string, release: string): void {
    const { releases } = this.rows;
    releases.set(workerId, release);
    const [oldest = workerId] = releases.keys();
    if (releases.size > RELEASES_MAX) releases.delete(oldest);
  }

  /** Takes the tasks with unread records, newest first. */
  takeUnread(limit: number): readonly UnreadTask[] {
    this.rows.compact();
    return this.#unread.take(limit);
  }

  /** Returns tasks to the unread set after a read that failed or may be outdated. */
  putBack(tasks: readonly UnreadTask[]): void {
    for (const { taskId, parts } of tasks) {
      const row = this.rows.find(taskId);
      if (row >= 0 && this.rows.stateAt(row) !== STATE_NUMBERS.gone)
        for (const part of parts) this.#unread.add(row, part);
    }
  }

  /** Starts a mark-and-sweep of these buckets. `endComparison` removes the tasks not seen until then. */
  startComparison(names: readonly string[] = buckets): void {
    this.#comparison = (this.#comparison % COMPARISONS) + 1;
    this.#compared = bucketTable(names);
    if (names.length === BUCKETS) this.#capacity.reset();
  }

  /**
   * Marks a task as seen if the listing agrees with its known state, as it nearly always does. Returns whether it did.
   */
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
    rows.compact();
  }

  /**
   * Flags tasks after missed events that a listing cannot reveal: any open task may have been moved, and a finished
   * task in these buckets may have run again. They keep their known state until `recheck` reaches them.
   */
  suspect(retriedIn: readonly string[]): void {
    const { rows } = this;
    const hasRetry = bucketTable(retriedIn);
    this.#mayHaveSuspects = true;
    for (let row = 0; row < rows.length; row += 1) {
      const isSuspect = this.#hasEnded(row)
        ? hasRetry[rows.bucketAt(row)] === 1
        : rows.stateAt(row) !== STATE_NUMBERS.gone && !this.#unread.has(row, 'spec');
      if (isSuspect) rows.columns.suspect[row] = 1;
    }
  }

  /** Marks up to `limit` suspect tasks as unread, newer ones first, and returns the count. */
  recheck(limit: number): number {
    if (!this.#mayHaveSuspects || limit <= 0) return 0;
    const { suspect } = this.rows.columns;
    let count = 0;
    for (let row = suspect.lastIndexOf(1); row >= 0 && count < limit; row = suspect.lastIndexOf(1, row)) {
      suspect[row] = 0;
      this.#readAgain(row);
      count += 1;
    }
    this.#mayHaveSuspects = count === limit;
    return count;
  }

  /** Returns the tasks known to be running. */
  running(): readonly TaskId[] {
    return this.ids({ state: ['running'] });
  }

  get(taskId: TaskId): IndexedTask | undefined {
    return this.has(taskId) ? this.rows.taskAt(this.rows.find(taskId)) : undefined;
  }

  parentOf(taskId: TaskId): TaskId | undefined {
    return this.has(taskId) ? decodeLink(this.rows.tags.at(this.rows.find(taskId)) ?? '', 'parent') : undefined;
  }

  /** Returns a page of matching tasks, newest first. @param before restricts the page to tasks older than this one */
  page(
    filter: IndexFilter,
    { limit, before }: { readonly limit: number; readonly before?: TaskId | undefined },
  ): IndexPage {
    const found = selectRows(this.rows, filter, before).newest(limit + 1);
    const tasks = found.slice(0, limit).map((row) => this.rows.taskAt(row));
    return found.length > limit ? { tasks, next: (tasks.at(-1) as IndexedTask).taskId } : { tasks };
  }

  /** Returns the ids of the matching tasks, newest first. */
  ids(filter: IndexFilter, limit: number = Number.POSITIVE_INFINITY): readonly TaskId[] {
    return selectRows(this.rows, filter)
      .newest(limit)
      .map((row) => this.rows.idOf(row));
  }

  /** Returns the tasks that the matching tasks are reruns of. */
  listOriginals(filter: IndexFilter): readonly TaskId[] {
    const { tags } = this.rows;
    const keepReruns = tags.having([encodeAnyLink('retryOf')]);
    const originals: TaskId[] = [];
    for (const block of selectRows(this.rows, filter).oldestFirst())
      for (const row of keepReruns(block.slice())) {
        const original = decodeLink(tags.at(row) ?? '', 'retryOf');
        if (original !== undefined) originals.push(original);
      }
    return originals;
  }

  /** Returns the matching tasks that have a parent, and those whose links were evicted. */
  possibleChildren(filter: IndexFilter): readonly TaskId[] {
    const { rows } = this;
    return selectRows(rows, filter)
      .newest(Number.POSITIVE_INFINITY)
      .filter((row) => rows.timeOf(row) <= rows.tags.missingUntil || hasLink(rows.tags.at(row) ?? '', 'parent'))
      .map((row) => rows.idOf(row));
  }

  /**
   * Returns the submission time from which the matches of a filter are complete; some earlier ones were evicted.
   * `undefined` means that all are present.
   */
  completeTo(filter: IndexFilter): number | undefined {
    return this.#capacity.completeTo({ state: filter.state, since: findEarliestIdTime(this.rows, filter) });
  }

  /** Counts the matching tasks. */
  count(filter: IndexFilter): number {
    return selectRows(this.rows, filter).count();
  }

  /** Undefined until the spec is read. A kind that did not fit into its table no longer tells. */
  #isMasked(row: number): boolean | undefined {
    const { kind } = this.rows.valuesAt(row);
    return kind && (kind.isMasked ?? ((kind.handler ?? kind.command) === undefined && this.#hasMasked));
  }

  #toCause(row: number, error: CauseSource): number {
    const { code, message } = error;
    // Such a spec is never read.
    const isMasked = this.rows.sensitive !== undefined && code !== 'spec_invalid' && this.#isMasked(row);
    if (isMasked !== undefined) return this.rows.causeOf(error, { isMasked });
    if (this.#heldErrors.size < HELD_ERRORS_MAX)
      this.#heldErrors.set(this.rows.idOf(row), {
        code,
        message: hideTextTokens(message).slice(0, HELD_MESSAGE_MAX),
        stderr: findErrorLine(error),
      });
    return this.rows.causeOf(error, { isMasked: true });
  }

  #touchRow(taskId: TaskId): number {
    this.version += 1;
    this.#makeRoom();
    const { row, how } = this.rows.findOrAdd(taskId);
    this.rows.columns.seen[row] = this.#comparison;
    this.#unread.touch(row);
    if (how === 'found') return row;
    this.#unread.add(row, 'spec');
    this.statistics.opened(row);
    return row;
  }

  /** An assignment can outlast the end of its task, so its events do not prove that a known status is gone. */
  #touchOpenRow(taskId: TaskId): number {
    const row = this.#touchRow(taskId);
    if (this.#hasEnded(row)) this.#unread.add(row, 'status');
    return row;
  }

  /** A retry's due time overrides the spec's, so the retry record is read with the spec and applied after it. */
  #readAgain(row: number): void {
    this.#unread.add(row, 'spec');
    if (this.#hasEnded(row)) this.#unread.add(row, 'status');
    else if (this.rows.stateAt(row) === STATE_NUMBERS.waiting) this.#unread.add(row, 'retry');
  }

  #makeRoom(): void {
    const rows = this.#capacity.selectEvictions(this.rows);
    if (rows.length === 0) return;
    for (const row of rows) this.#remove(row);
    // Nothing else compacts during a full comparison, which may list far more tasks than fit.
    this.rows.compact();
  }

  #remove(row: number): void {
    if (this.#heldErrors.size > 0) this.#heldErrors.delete(this.rows.idOf(row));
    this.#unread.remove(row);
    this.rows.remove(row);
  }

  #hasEnded(row: number): boolean {
    return this.rows.stateAt(row) > STATE_NUMBERS.running;
  }

  #countEnd(row: number): void {
    const { state, kind } = this.rows.valuesAt(row);
    // Counted later, once the task's queue is known.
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
