import { BUCKETS, type SensitiveHandlers, type TaskId, type TaskMasks, type TaskSpec } from '@reeve/tasks';
import { asWorded, type Cause, type CauseSource, type ErrorCause, toCause, toMaskedCause } from '../cause.ts';
import { maskedSearchText } from '../search/payload-text.ts';
import { RowFinder } from '../search/row-finder.ts';
import { RowOrder } from '../search/row-order.ts';
import { decodeChildKey, decodeTags, encodeTags } from '../search/tag-text.ts';
import {
  type IndexedState,
  type IndexedTask,
  STATE_NUMBERS,
  STATES,
  type TaskKind,
  type WorkerPlace,
} from '../task-row.ts';
import { readTimestamp, readWords, WORDS, writeWords } from './id-words.ts';
import { Interned } from './interned.ts';
import { RowTexts } from './row-texts.ts';
import { type Cell, NO_CELL, TaskCells } from './task-cells.ts';
import { TaskColumns } from './task-columns.ts';

/** Compaction runs once this many rows, and this share of all rows, are deleted or out of order. */
const COMPACTION_ROWS_MIN = 10_000;
const COMPACTION_SHARE = 0.25;
/** Fits two short tags for each of a million tasks. Payloads get as much, which keeps a console under 400 MB. */
const TEXT_BYTES_MAX = 32 * 1024 * 1024;

const OTHER_KIND: TaskKind = { queue: '(others)', repeat: 'repeatable', attemptsMax: 1 };
/** A full key table is compacted once this many tasks with keys have finished. */
const DROPPED_KEYS_MIN = 5_000;

/** Stands in for keys once the key table is full. */
export const OTHER_KEYS: readonly string[] = ['(others)'];
/** Stands in for fairness keys once their table is full. No fairness key is empty. */
export const OTHER_TENANTS = '';
const OTHER_CAUSE: Cause = { id: 'others', code: 'others', message: 'further causes' };

export interface CellValues {
  readonly state: IndexedState;
  readonly kind: TaskKind | undefined;
  readonly worker: WorkerPlace | undefined;
  readonly cause: ErrorCause | undefined;
}

/** The index's column store, with the lookup tables that decode its numbers. */
export class IndexRows {
  columns = new TaskColumns();
  /** Set in an index that masks sensitive values. */
  sensitive: SensitiveHandlers | undefined;
  readonly cells = new TaskCells();
  readonly kinds = new Interned<TaskKind>((kind) => JSON.stringify(kind), OTHER_KIND);
  readonly workers = new Interned<WorkerPlace>(({ workerId, host = '' }) => `${workerId} ${host}`, {
    workerId: '(others)',
  });
  /** Each worker's release by id. Needed for the stored results that name no release. */
  readonly releases = new Map<string, string>();
  readonly causes = new Interned<ErrorCause>(({ id, byOutput }) => byOutput?.id ?? id, OTHER_CAUSE);
  /** The concurrency keys of unfinished tasks. A task's whole key list is one value. */
  readonly keys = new Interned<readonly string[]>((keys) => keys.join('\n'), OTHER_KEYS);
  /** The fairness keys of unfinished tasks. */
  readonly tenants = new Interned<string>((key) => key, OTHER_TENANTS);
  /** The signals that suspended tasks wait for. A task's whole list is one value. */
  readonly signals = new Interned<readonly string[]>((names) => names.join('\n'), OTHER_KEYS);
  /** Searchable tags and task links. */
  readonly tags = new RowTexts(TEXT_BYTES_MAX);
  /** The searchable start of each payload. */
  readonly payloads = new RowTexts(TEXT_BYTES_MAX);
  /** The longest time by which a child has been submitted later than its id says. */
  childLagMsMax = 0;
  readonly #finder = new RowFinder();
  readonly #order = new RowOrder();
  readonly #words = new Uint32Array(WORDS);
  #deleted = 0;
  #droppedKeys = 0;

  get tasks(): number {
    return this.#order.length - this.#deleted;
  }

  /** Number of rows, including deleted ones. */
  get length(): number {
    return this.#order.length;
  }

  /** Returns a task's row, which may be deleted, or a negative number if it has none. */
  find(taskId: TaskId): number {
    writeWords(taskId, this.#words, 0);
    return this.#finder.find(this.columns.ids, this.#words, 0);
  }

  /** Returns a task's row, adding it as waiting if it is absent. */
  findOrAdd(taskId: TaskId): { readonly row: number; readonly how: 'found' | 'added' } {
    const known = this.find(taskId);
    if (known >= 0 && this.columns.cell[known] !== NO_CELL) return { row: known, how: 'found' };
    const row = known >= 0 ? known : this.#append();
    if (known >= 0) this.#deleted -= 1;
    this.change(row, { state: STATE_NUMBERS.waiting });
    this.columns.tookMs[row] = -1;
    return { row, how: 'added' };
  }

  stateAt(row: number): number {
    return this.cells.state[this.columns.cell[row] as number] as number;
  }

  valuesAt(row: number): CellValues {
    const { state, kind, worker, cause } = this.cells.at(this.columns.cell[row] as number);
    return {
      state: STATES[state] as IndexedState,
      kind: this.kinds.at(kind),
      worker: this.workers.at(worker),
      cause: this.causes.at(cause),
    };
  }

  /** Changes a task's state, kind, worker or cause. */
  change(row: number, change: Partial<Cell>): void {
    const { cell } = this.columns;
    cell[row] = this.cells.move(cell[row] as number, change);
  }

  /** Stores the submission time of a child, whose id has the time of its parent's. */
  learnOrigin(row: number, { parent, submittedAt }: TaskSpec): void {
    if (parent === undefined) return this.columns.setChildAt(row, 0);
    const time = this.timeOf(row);
    const lagMs = Math.max(0, Math.floor(submittedAt) - time);
    this.columns.setChildAt(row, time + lagMs);
    this.childLagMsMax = Math.max(this.childLagMsMax, lagMs);
  }

  /** Stores a task's tags and payload text, which never change. */
  learnTexts(row: number, spec: TaskSpec, masks?: TaskMasks): void {
    const time = this.timeOf(row);
    if (!this.tags.has(row)) this.tags.add(row, encodeTags(spec), time);
    // A corrected workflow may have gained paths.
    if (masks !== undefined) this.payloads.remove(row);
    if (!this.payloads.has(row)) this.payloads.add(row, maskedSearchText(spec, masks), time);
  }

  /** Stores an unfinished task's concurrency keys and fairness key. */
  learnKeys(row: number, { keys = [], fairnessKey }: Pick<TaskSpec, 'keys' | 'fairnessKey'>): void {
    if ((this.keys.isFull || this.tenants.isFull) && this.#droppedKeys >= DROPPED_KEYS_MIN) this.#compactKeys();
    if (keys.length > 0) this.columns.keys[row] = this.keys.numberOf(keys);
    if (fairnessKey !== undefined) this.columns.tenant[row] = this.tenants.numberOf(fairnessKey);
  }

  /** Stores the names of the signals that a task waits for, in place of the earlier ones. */
  learnSignals(row: number, names: readonly string[]): void {
    if (this.signals.isFull && this.#droppedKeys >= DROPPED_KEYS_MIN) this.#compactKeys();
    if (this.columns.signals[row] !== 0) this.#droppedKeys += 1;
    this.columns.signals[row] = names.length === 0 ? 0 : this.signals.numberOf(names);
  }

  /** Drops the keys of a task that has finished or is removed. */
  dropKeys(row: number): void {
    this.learnSignals(row, []);
    const { keys, tenant } = this.columns;
    if (keys[row] === 0 && tenant[row] === 0) return;
    keys[row] = 0;
    tenant[row] = 0;
    this.#droppedKeys += 1;
  }

  /** Interns an error's cause. The cause keeps the exact message until two of its errors differ. */
  causeOf(error: CauseSource, { isMasked = false } = {}): number {
    if (isMasked) return this.causes.numberOf(toMaskedCause(error));
    const common = toCause(error);
    const exact = asWorded(common, error);
    const number = this.causes.numberOf(exact);
    const known = this.causes.at(number);
    const differs = known?.message !== exact.message || known.byOutput?.message !== exact.byOutput?.message;
    if (known?.id === common.id && differs) this.causes.replace(number, common);
    return number;
  }

  /** Interns a worker. Returns 0 if there is no worker id. */
  workerOf({ workerId, host, release }: Partial<WorkerPlace>): number {
    if (workerId === undefined) return 0;
    const place = { workerId, ...(host && { host }), ...(release && { release }) };
    const number = this.workers.numberOf(place);
    const known = this.workers.at(number);
    // The release first becomes known when an attempt finishes.
    if (release && known?.workerId === workerId && known.release === undefined) this.workers.replace(number, place);
    return number;
  }

  /** Returns a worker's release, even after the worker has left. */
  releaseOf({ workerId, release }: WorkerPlace): string | undefined {
    return release ?? this.releases.get(workerId);
  }

  /** Marks a row as deleted. */
  remove(row: number): void {
    const { columns } = this;
    if (columns.cell[row] === NO_CELL) return;
    this.change(row, { state: STATE_NUMBERS.gone });
    for (const column of [columns.unread, columns.suspect, columns.suspended, columns.attempts, columns.at])
      column[row] = 0;
    columns.setChildAt(row, 0);
    this.dropKeys(row);
    this.tags.remove(row);
    this.payloads.remove(row);
    this.#deleted += 1;
  }

  /**
   * Compacts the rows when worthwhile: drops deleted ones and renumbers the rest by age. Tasks are listed by bucket but
   * queried by age, and a sequential scan of the columns is several times faster.
   */
  compact(): void {
    const order = this.oldestFirst();
    if (this.#deleted + this.#order.scattered < Math.max(COMPACTION_ROWS_MIN, COMPACTION_SHARE * order.length)) return;
    const { cell } = this.columns;
    const kept = new Uint32Array(this.tasks);
    for (let from = 0, to = 0; to < kept.length; from += 1) {
      kept[to] = order[from] as number;
      if (cell[kept[to] as number] !== NO_CELL) to += 1;
    }
    this.columns = this.columns.picked(kept, order.length);
    this.tags.renumber(kept);
    this.payloads.renumber(kept);
    this.#order.renumber(kept.length);
    this.#finder.rebuild(this.columns.ids, kept.length);
    this.#deleted = 0;
    // Worker ids change on every start, so drop the unused ones.
    this.cells.renumber({ kind: this.kinds, worker: this.workers, cause: this.causes });
    this.#compactKeys();
  }

  /** Returns all rows in id order, including deleted ones. */
  oldestFirst(): Uint32Array {
    return this.#order.sorted(this.columns.ids);
  }

  idOf(row: number): TaskId {
    return readWords(this.columns.ids, row * WORDS);
  }

  /** Returns a task's bucket number: the last byte of its id. */
  bucketAt(row: number): number {
    return (this.columns.ids[row * WORDS + WORDS - 1] as number) % BUCKETS;
  }

  /** Returns the timestamp of a task's id. */
  timeOf(row: number): number {
    return readTimestamp(this.columns.ids, row * WORDS);
  }

  /** See `IndexedTask.submittedAt`. */
  submittedAtOf(row: number): number {
    return this.columns.childAt[row] || this.timeOf(row);
  }

  taskAt(row: number): IndexedTask {
    const { columns } = this;
    const { state, kind, worker, cause } = this.valuesAt(row);
    const at = columns.at[row] as number;
    const tookMs = columns.tookMs[row] as number;
    const text = this.tags.at(row) ?? '';
    const [tags, childKey] = [decodeTags(text), decodeChildKey(text)];
    const signals = this.signals.at(columns.signals[row] as number);
    const hasEnded = state !== 'waiting' && state !== 'running' && at > 0;
    return {
      taskId: this.idOf(row),
      state,
      submittedAt: this.submittedAtOf(row),
      ...(kind && { kind }),
      ...(Object.keys(tags).length > 0 && { tags }),
      ...(childKey !== undefined && { childKey }),
      ...(worker && { worker }),
      attempts: columns.attempts[row] as number,
      ...(state === 'waiting' && at > 0 && { notBefore: at }),
      ...(state === 'waiting' && columns.suspended[row] !== 0 && { suspended: true }),
      ...(signals && { signals }),
      ...(state === 'running' && at > 0 && { startedAt: at }),
      ...(hasEnded && { finishedAt: at, ...(tookMs >= 0 && { startedAt: at - Math.round(tookMs) }) }),
      ...(cause && { cause: { id: cause.id, code: cause.code, message: cause.message } }),
    };
  }

  #append(): number {
    const row = this.#order.length;
    if (row === this.columns.capacity) this.columns = this.columns.grown();
    this.columns.ids.set(this.#words, row * WORDS);
    this.#order.add(row);
    this.#finder.add(this.columns.ids, row);
    return row;
  }

  #compactKeys(): void {
    compactTable(this.keys, this.columns.keys.subarray(0, this.length));
    compactTable(this.tenants, this.columns.tenant.subarray(0, this.length));
    compactTable(this.signals, this.columns.signals.subarray(0, this.length));
    this.#droppedKeys = 0;
  }
}

/** Drops the values that a column does not reference, and renumbers the column. */
function compactTable<T>(table: Interned<T>, column: Uint16Array): void {
  if (table.size === 1) return;
  const used = new Uint8Array(table.size);
  for (let row = 0; row < column.length; row += 1) used[column[row] as number] = 1;
  const moved = table.keepOnly(used);
  for (let row = 0; row < column.length; row += 1) column[row] = moved[column[row] as number] as number;
}
