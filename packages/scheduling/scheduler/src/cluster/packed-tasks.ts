import { BUCKETS, bucketIndexOf, isTaskId, type TaskId, type TaskRequirements } from '@reeve/tasks';
import type { PackedTask } from '../backlog/pending-task.ts';
import type { Tenant } from '../fairness/pool.ts';
import { hashIdWords, ID_WORDS, readIdWords, writeIdWords } from './id-words.ts';
import { NumberedValues } from './numbered-values.ts';

const PAGE_ROWS = 1_024;
/** A row's integers follow its id. `NEXT` links the rows of a hash chain, or the free rows. */
const NEXT = ID_WORDS;
const PRIORITY = ID_WORDS + 1;
const SUBMITTED_AFTER_S = ID_WORDS + 2;
const REQUIREMENTS = ID_WORDS + 3;
const TENANT = ID_WORDS + 4;
const ROW_WORDS = ID_WORDS + 5;
const NO_ROW = -1;
/** Submitters can choose ids with the same hash. Refusing those keeps lookups fast. */
const CHAIN_ROWS_MAX = 16;
const NEVER = Number.POSITIVE_INFINITY;

/** Pages have a fixed size, because growing an array would leave its old copies as garbage. */
class Page {
  readonly words = new Int32Array(PAGE_ROWS * ROW_WORDS);
  /** `NEVER` in a free row. */
  readonly notBefore = new Float64Array(PAGE_ROWS).fill(NEVER);
  readonly arrivedAs = new Float64Array(PAGE_ROWS);
  /** No task of the page is due earlier. */
  dueAt = NEVER;
}

/** The hash index of one bucket. Growing one index for all tasks would cause a pause. */
interface Index {
  /** The first row of each chain. The length is a power of two. */
  heads: Int32Array;
  size: number;
}

/** Delayed tasks as numbered rows of typed arrays, which take a fifth of the memory of their objects (ADR 91). */
export class PackedTasks {
  #pages: Page[] = [];
  readonly #indexes = new Array<Index | undefined>(BUCKETS);
  readonly #requirements = new NumberedValues<TaskRequirements>();
  readonly #tenants = new NumberedValues<Tenant>();
  /** The id that is being looked up. */
  readonly #key = new Int32Array(ID_WORDS);
  #free = NO_ROW;
  #size = 0;
  #dueAt = NEVER;

  /** No task is due earlier. Infinite without tasks. */
  get dueAt(): number {
    return this.#dueAt;
  }

  /** Adds a task that is not in the table. Returns false if its id cannot be stored. */
  add(task: PackedTask): boolean {
    if (!isTaskId(task.taskId)) return false;
    const bucket = bucketIndexOf(task.taskId);
    const index = this.#indexes[bucket] ?? { heads: new Int32Array(1).fill(NO_ROW), size: 0 };
    this.#indexes[bucket] = index;
    if (index.size === index.heads.length) this.#grow(index);
    writeIdWords(task.taskId, this.#key, 0);
    if (this.#countChain(index) >= CHAIN_ROWS_MAX) return false;
    const row = this.#allocate();
    this.#write(row, task);
    this.#link(index, row);
    index.size += 1;
    this.#size += 1;
    return true;
  }

  /** Removes and returns a task. */
  take(taskId: TaskId): PackedTask | undefined {
    const index = this.#size === 0 ? undefined : this.#indexes[bucketIndexOf(taskId)];
    if (index === undefined) return undefined;
    writeIdWords(taskId, this.#key, 0);
    for (let row = this.#findHead(index); row !== NO_ROW; row = this.#next(row))
      if (this.#hasKey(row)) return isTaskId(taskId) ? this.#takeRow(row) : undefined;
    return undefined;
  }

  /** Removes and returns the tasks that are due by `time` in one page: that of `dueAt`, which then advances. */
  takeEarliest(time: number): readonly PackedTask[] {
    const number = this.#pages.findIndex(({ dueAt }) => dueAt === this.#dueAt);
    const page = this.#pages[number];
    if (page === undefined) return [];
    const taken: PackedTask[] = [];
    page.dueAt = NEVER;
    for (let at = 0; at < PAGE_ROWS; at += 1) {
      const notBefore = page.notBefore[at] as number;
      if (notBefore <= time) taken.push(this.#takeRow(number * PAGE_ROWS + at));
      else page.dueAt = Math.min(page.dueAt, notBefore);
    }
    this.#dueAt = this.#pages.reduce((earliest, { dueAt }) => Math.min(earliest, dueAt), NEVER);
    return taken;
  }

  /** Removes and returns the tasks of a bucket. */
  takeBucket(bucket: number): readonly PackedTask[] {
    return this.#listRows(this.#indexes[bucket]).map((row) => this.#takeRow(row));
  }

  listIds(bucket: number): readonly TaskId[] {
    return this.#listRows(this.#indexes[bucket]).map((row) => readIdWords(this.#page(row).words, toWord(row)));
  }

  #write(row: number, task: PackedTask): void {
    const page = this.#page(row);
    const at = row % PAGE_ROWS;
    page.words.set(this.#key, toWord(row));
    page.words[toWord(row) + PRIORITY] = task.priority;
    page.words[toWord(row) + SUBMITTED_AFTER_S] = task.submittedAfterS;
    page.words[toWord(row) + REQUIREMENTS] = this.#requirements.acquire(task.requirements);
    page.words[toWord(row) + TENANT] = this.#tenants.acquire(task.tenant);
    page.notBefore[at] = task.notBefore;
    page.arrivedAs[at] = task.arrivedAs;
    page.dueAt = Math.min(page.dueAt, task.notBefore);
    this.#dueAt = Math.min(this.#dueAt, task.notBefore);
  }

  #takeRow(row: number): PackedTask {
    const page = this.#page(row);
    const at = row % PAGE_ROWS;
    const task: PackedTask = {
      taskId: readIdWords(page.words, toWord(row)),
      priority: page.words[toWord(row) + PRIORITY] as number,
      submittedAfterS: page.words[toWord(row) + SUBMITTED_AFTER_S] as number,
      notBefore: page.notBefore[at] as number,
      arrivedAs: page.arrivedAs[at] as number,
      requirements: this.#requirements.release(page.words[toWord(row) + REQUIREMENTS] as number),
      tenant: this.#tenants.release(page.words[toWord(row) + TENANT] as number),
    };
    page.notBefore[at] = NEVER;
    const index = this.#indexes[bucketIndexOf(task.taskId)] as Index;
    this.#unlink(index, row);
    this.#release(row);
    index.size -= 1;
    this.#size -= 1;
    if (this.#size === 0) this.#clear();
    return task;
  }

  #allocate(): number {
    if (this.#free === NO_ROW) {
      const end = this.#pages.push(new Page()) * PAGE_ROWS;
      for (let row = end - 1; row >= end - PAGE_ROWS; row -= 1) this.#release(row);
    }
    const row = this.#free;
    this.#free = this.#next(row);
    return row;
  }

  #release(row: number): void {
    this.#setNext(row, this.#free);
    this.#free = row;
  }

  /** Frees the memory of an empty table. */
  #clear(): void {
    this.#pages = [];
    this.#indexes.fill(undefined);
    this.#free = NO_ROW;
    this.#dueAt = NEVER;
  }

  #grow(index: Index): void {
    const rows = this.#listRows(index);
    index.heads = new Int32Array(2 * index.heads.length).fill(NO_ROW);
    for (const row of rows) this.#link(index, row);
  }

  #listRows(index: Index | undefined): readonly number[] {
    const rows: number[] = [];
    for (const head of index?.heads ?? []) for (let row = head; row !== NO_ROW; row = this.#next(row)) rows.push(row);
    return rows;
  }

  #link({ heads }: Index, row: number): void {
    const chain = toChain(heads, this.#page(row).words, toWord(row));
    this.#setNext(row, heads[chain] as number);
    heads[chain] = row;
  }

  #unlink({ heads }: Index, row: number): void {
    const chain = toChain(heads, this.#page(row).words, toWord(row));
    let before = heads[chain] as number;
    if (before === row) heads[chain] = this.#next(row);
    else {
      while (this.#next(before) !== row) before = this.#next(before);
      this.#setNext(before, this.#next(row));
    }
  }

  /** Returns the first row in the chain of the key. */
  #findHead({ heads }: Index): number {
    return heads[toChain(heads, this.#key, 0)] as number;
  }

  #countChain(index: Index): number {
    let count = 0;
    for (let row = this.#findHead(index); row !== NO_ROW; row = this.#next(row)) count += 1;
    return count;
  }

  #hasKey(row: number): boolean {
    const { words } = this.#page(row);
    for (let at = 0; at < ID_WORDS; at += 1) if (words[toWord(row) + at] !== this.#key[at]) return false;
    return true;
  }

  #next(row: number): number {
    return this.#page(row).words[toWord(row) + NEXT] as number;
  }

  #setNext(row: number, next: number): void {
    this.#page(row).words[toWord(row) + NEXT] = next;
  }

  #page(row: number): Page {
    return this.#pages[Math.floor(row / PAGE_ROWS)] as Page;
  }
}

/** Returns the position of a row's first word in its page. */
function toWord(row: number): number {
  return (row % PAGE_ROWS) * ROW_WORDS;
}

function toChain(heads: Int32Array, words: Int32Array, start: number): number {
  return hashIdWords(words, start) & (heads.length - 1);
}
