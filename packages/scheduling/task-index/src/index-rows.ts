import { BUCKETS, type TaskError, type TaskId, type TaskSpec } from '@reeve/tasks';
import { asWorded, type Cause, causeOf } from './cause.ts';
import { readWords, timeOfWords, WORDS, writeWords } from './id-words.ts';
import { Interned } from './interned.ts';
import { textOfWork } from './payload-text.ts';
import { RowFinder } from './row-finder.ts';
import { RowOrder } from './row-order.ts';
import { RowTexts } from './row-texts.ts';
import { tagsOfText, textOfTags } from './tag-text.ts';
import { type Cell, NO_CELL, TaskCells } from './task-cells.ts';
import { TaskColumns } from './task-columns.ts';
import {
  type IndexedState,
  type IndexedTask,
  STATE_NUMBERS,
  STATES,
  type TaskKind,
  type WorkerPlace,
} from './task-row.ts';

/** Rows are tidied together: when so many are gone or out of order, and a quarter of all. */
const UNTIDY_MIN = 10_000;
const UNTIDY_SHARE = 0.25;
/** Room for two short tags of a million tasks, and as much for payloads: a console is to take less than 400 MB then. */
const TEXT_BYTES_MAX = 32 * 1024 * 1024;

const OTHER_KIND: TaskKind = { queue: '(others)', repeat: 'repeatable', attemptsMax: 1 };
/** Keys are forgotten when so many tasks that had some have ended, and the room is needed. */
const KEYS_LEFT_MIN = 5_000;

/** Stands for the keys for which there is no number. */
export const OTHER_KEYS: readonly string[] = ['(others)'];
const OTHER_CAUSE: Cause = { id: 'others', code: 'others', message: 'further causes' };

/** What the numbers of a cell stand for. */
export interface CellValues {
  readonly state: IndexedState;
  readonly kind: TaskKind | undefined;
  readonly worker: WorkerPlace | undefined;
  readonly cause: Cause | undefined;
}

/** The rows of the index: where each task is, and what the numbers in its columns stand for. */
export class IndexRows {
  columns = new TaskColumns();
  readonly cells = new TaskCells();
  readonly kinds = new Interned<TaskKind>((kind) => JSON.stringify(kind), OTHER_KIND);
  readonly workers = new Interned<WorkerPlace>(({ workerId, host = '' }) => `${workerId} ${host}`, {
    workerId: '(others)',
  });
  /** Which release a living worker runs, by its id: those of earlier versions do not leave it with what they run. */
  readonly releases = new Map<string, string>();
  readonly causes = new Interned<Cause>(({ id }) => id, OTHER_CAUSE);
  /** What limits open tasks: all keys of one are one value. */
  readonly keys = new Interned<readonly string[]>((keys) => keys.join('\n'), OTHER_KEYS);
  /** What tasks are found by. */
  readonly tags = new RowTexts(TEXT_BYTES_MAX);
  /** The beginning of what goes into them. */
  readonly payloads = new RowTexts(TEXT_BYTES_MAX);
  readonly #finder = new RowFinder();
  readonly #order = new RowOrder();
  readonly #words = new Uint32Array(WORDS);
  #gone = 0;
  #keysLeft = 0;

  /** How many tasks there are. */
  get tasks(): number {
    return this.#order.length - this.#gone;
  }

  /** How many rows there are, those of tasks that are gone among them. */
  get length(): number {
    return this.#order.length;
  }

  /** The row of a task; below 0 when it was never there. */
  find(taskId: TaskId): number {
    writeWords(taskId, this.#words, 0);
    return this.#finder.find(this.columns.ids, this.#words, 0);
  }

  /** The row of a task that is there or is made now: then it waits, and nothing is known of it. */
  findOrAdd(taskId: TaskId): { readonly row: number; readonly how: 'found' | 'added' } {
    const known = this.find(taskId);
    if (known >= 0 && this.columns.cell[known] !== NO_CELL) return { row: known, how: 'found' };
    const row = known >= 0 ? known : this.#append();
    if (known >= 0) this.#gone -= 1;
    this.change(row, { state: STATE_NUMBERS.waiting });
    this.columns.tookMs[row] = -1;
    return { row, how: 'added' };
  }

  /** The number of the state of a row. */
  stateAt(row: number): number {
    return this.cells.state[this.columns.cell[row] as number] as number;
  }

  /** What a task has in common with the others of its cell. */
  valuesAt(row: number): CellValues {
    const { state, kind, worker, cause } = this.cells.at(this.columns.cell[row] as number);
    return {
      state: STATES[state] as IndexedState,
      kind: this.kinds.at(kind),
      worker: this.workers.at(worker),
      cause: this.causes.at(cause),
    };
  }

  /** Gives a task another state, kind, worker or cause. */
  change(row: number, change: Partial<Cell>): void {
    const { cell } = this.columns;
    cell[row] = this.cells.move(cell[row] as number, change);
  }

  /** What goes into a task and what it is found by never changes. */
  learnTexts(row: number, spec: TaskSpec): void {
    const time = this.timeOf(row);
    if (!this.tags.has(row)) this.tags.add(row, textOfTags(spec), time);
    if (!this.payloads.has(row)) this.payloads.add(row, textOfWork(spec), time);
  }

  /** Its keys limit a task as long as it is open. */
  learnKeys(row: number, { keys = [] }: Pick<TaskSpec, 'keys'>): void {
    if (keys.length === 0) return;
    if (this.keys.isFull && this.#keysLeft >= KEYS_LEFT_MIN) this.#forgetKeys();
    this.columns.keys[row] = this.keys.numberOf(keys);
  }

  /** It is open no more. */
  dropKeys(row: number): void {
    if (this.columns.keys[row] === 0) return;
    this.columns.keys[row] = 0;
    this.#keysLeft += 1;
  }

  /** The number of the cause of an error. As long as all that have it say the same, the cause is told in their words. */
  causeOf(error: TaskError): number {
    const common = causeOf(error);
    const worded = asWorded(common, error);
    const number = this.causes.numberOf(worded);
    const known = this.causes.at(number);
    if (known?.id === common.id && known.message !== worded.message) this.causes.reword(number, common);
    return number;
  }

  /** The number of the worker that something names; 0 where it names none. */
  workerOf({ workerId, host, release }: Partial<WorkerPlace>): number {
    if (workerId === undefined) return 0;
    const place = { workerId, ...(host && { host }), ...(release && { release }) };
    const number = this.workers.numberOf(place);
    const known = this.workers.at(number);
    // What it ran is told with the first end of an attempt.
    if (release && known?.workerId === workerId && known.release === undefined) this.workers.reword(number, place);
    return number;
  }

  /** The release that a worker ran, also when it is gone. */
  releaseOf({ workerId, release }: WorkerPlace): string | undefined {
    return release ?? this.releases.get(workerId);
  }

  /** It is there no more. */
  remove(row: number): void {
    const { columns } = this;
    if (columns.cell[row] === NO_CELL) return;
    this.change(row, { state: STATE_NUMBERS.gone });
    for (const column of [columns.unread, columns.suspect, columns.attempts, columns.at]) column[row] = 0;
    this.dropKeys(row);
    this.tags.remove(row);
    this.payloads.remove(row);
    this.#gone += 1;
  }

  /**
   * Gives up the rows of tasks that are gone and numbers the others by age, where that pays. Tasks are listed bucket by bucket,
   * and asked for by age: a look at all of them is several times as fast when it goes straight through the columns.
   */
  tidy(): void {
    const order = this.oldestFirst();
    if (this.#gone + this.#order.scattered < Math.max(UNTIDY_MIN, UNTIDY_SHARE * order.length)) return;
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
    this.#gone = 0;
    // Names of workers change with each start: those that no task has are forgotten.
    this.cells.renumber({ kind: this.kinds, worker: this.workers, cause: this.causes });
    this.#forgetKeys();
  }

  /** All rows in the order of their ids, those of tasks that are gone among them. */
  oldestFirst(): Uint32Array {
    return this.#order.sorted(this.columns.ids);
  }

  idOf(row: number): TaskId {
    return readWords(this.columns.ids, row * WORDS);
  }

  /** The number of the bucket of a task: the last byte of its id. */
  bucketAt(row: number): number {
    return (this.columns.ids[row * WORDS + WORDS - 1] as number) % BUCKETS;
  }

  /** When the id of a task was made. */
  timeOf(row: number): number {
    return timeOfWords(this.columns.ids, row * WORDS);
  }

  taskAt(row: number): IndexedTask {
    const { columns } = this;
    const { state, kind, worker, cause } = this.valuesAt(row);
    const at = columns.at[row] as number;
    const tookMs = columns.tookMs[row] as number;
    const tags = tagsOfText(this.tags.at(row) ?? '');
    const hasEnded = state !== 'waiting' && state !== 'running' && at > 0;
    return {
      taskId: this.idOf(row),
      state,
      submittedAt: this.timeOf(row),
      ...(kind && { kind }),
      ...(Object.keys(tags).length > 0 && { tags }),
      ...(worker && { worker }),
      attempts: columns.attempts[row] as number,
      ...(state === 'waiting' && at > 0 && { notBefore: at }),
      ...(state === 'running' && at > 0 && { startedAt: at }),
      ...(hasEnded && { finishedAt: at, ...(tookMs >= 0 && { startedAt: at - Math.round(tookMs) }) }),
      ...(cause && { cause }),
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

  #forgetKeys(): void {
    const { keys } = this.columns;
    const used = new Uint8Array(this.keys.size);
    const rows = this.#order.length;
    for (let row = 0; row < rows; row += 1) used[keys[row] as number] = 1;
    const moved = this.keys.keepOnly(used);
    for (let row = 0; row < rows; row += 1) keys[row] = moved[keys[row] as number] as number;
    this.#keysLeft = 0;
  }
}
