import { computeFingerprint, FINGERPRINT_WORDS } from '@reeve/base/fingerprint';
import { BUCKETS, bucketIndexOf, isTaskId, type TaskId } from '@reeve/tasks';
import type { StoredSpec } from '../backlog/pending-task.ts';
import { ID_WORDS, readIdWords, writeIdWords } from './id-words.ts';
import { countRows, type IndexPage, PageBuilder } from './index-page.ts';
import { QueueNumbers } from './queue-numbers.ts';
import { ROW, ROW_WORDS, ROWS_MAX, RowTable } from './row-table.ts';
import { StoredPages } from './stored-pages.ts';

/** Enough to read a million tasks that share one due time. */
export const LOAD_AHEAD_MS = 30_000;
const DUE_AT_S_MAX = 2 ** 32 - 1;
const QUEUE_BITS = 16;
const QUEUE_MASK = 2 ** QUEUE_BITS - 1;

/** What one version of a spec says about a task. It stays true of that version forever. */
export interface IndexEntry {
  readonly taskId: TaskId;
  readonly mzxid: number;
  readonly queue: string;
  readonly dueAt: number;
}

/** A task that has left the index. It is not due before `dueAt`. */
export type LoadedTask = Pick<IndexEntry, 'taskId' | 'dueAt'>;

/** The rows of a bucket whose fingerprints were sent with a listing. */
export interface SentRows {
  readonly rows: RowTable;
  readonly fingerprints: Int32Array;
}

/** `found` has a 1 for each row whose task exists unchanged. The listing has left those tasks out. */
export interface CheckedRows {
  readonly rows: RowTable;
  readonly found: Uint8Array;
}

const row = new Int32Array(ROW_WORDS);
const idBytes = Buffer.alloc(36);
const idName = { view: new DataView(idBytes.buffer, idBytes.byteOffset), start: 0, end: idBytes.length };

/**
 * The tasks that are due much later, as rows of 32 bytes (ADR 110). A master has no other record of such a task. The primary
 * stores the rows in pages, which are only a cache: a listing checks each row against its task.
 */
export class DelayIndex {
  readonly pages = new StoredPages();
  readonly queues = new QueueNumbers();
  readonly #tables = Array.from({ length: BUCKETS }, () => new RowTable());
  /** No row of the bucket is due earlier. */
  readonly #earliest = new Float64Array(BUCKETS).fill(Infinity);
  readonly #aheadMs: number;
  #dueAt = Infinity;
  #size = 0;
  #stored = 0;

  /** Tasks are loaded from one to two times `aheadMs` before they are due, and evicted from three times on. */
  constructor(aheadMs = LOAD_AHEAD_MS) {
    this.#aheadMs = aheadMs;
  }

  get size(): number {
    return this.#size;
  }

  /** The number of rows that no page stores. */
  get unstored(): number {
    return this.#size - this.#stored;
  }

  /** No task is due earlier. Infinite if there is none. */
  get dueAt(): number {
    return this.#dueAt;
  }

  /** When `takeUpcoming` has to be called next. */
  get loadAt(): number {
    return this.#dueAt - this.#aheadMs;
  }

  countBucket(bucket: number): number {
    return (this.#tables[bucket] as RowTable).size;
  }

  has(taskId: TaskId): boolean {
    return this.#find(taskId) >= 0;
  }

  *listIds(): Iterable<TaskId> {
    for (const { words, size } of this.#tables)
      for (let at = 0; at < size; at += 1) yield readIdWords(words, at * ROW_WORDS);
  }

  /** Adds a task that is not in the index. Returns false if it is due too soon, or if it does not fit. */
  add({ taskId, mzxid, queue, dueAt }: IndexEntry, now: number): boolean {
    const dueAtS = Math.min(DUE_AT_S_MAX, Math.floor(dueAt / 1_000));
    if (dueAtS * 1_000 <= now + 3 * this.#aheadMs || !isTaskId(taskId)) return false;
    writeIdWords(taskId, row, 0);
    row.set(toFingerprint(taskId, mzxid), ROW.fingerprint);
    row[ROW.dueAtS] = dueAtS;
    return this.#add(row, 0, queue);
  }

  /** Removes a task, if it is in the index. */
  take(taskId: TaskId): LoadedTask | undefined {
    const at = this.#find(taskId);
    return at < 0 ? undefined : this.#take(bucketIndexOf(taskId), at);
  }

  /** Removes all tasks that may be due. */
  takeDue(now: number): readonly LoadedTask[] {
    return this.#takeEarliest({ from: now, until: now, countMax: Infinity });
  }

  /** Removes some tasks that will be due soon. */
  takeUpcoming(now: number, countMax: number): readonly LoadedTask[] {
    return this.#takeEarliest({ from: now + this.#aheadMs, until: now + 2 * this.#aheadMs, countMax });
  }

  /** Returns the rows to send with the listing of a bucket, or undefined if it has none. */
  beginListing(bucket: number): SentRows | undefined {
    const table = this.#tables[bucket] as RowTable;
    if (table.size === 0) return undefined;
    const fingerprints = new Int32Array(table.size * FINGERPRINT_WORDS);
    for (let at = 0; at < fingerprints.length; at += 1)
      fingerprints[at] = table.words[(at >> 1) * ROW_WORDS + ROW.fingerprint + (at & 1)] as number;
    return { rows: table.clone(), fingerprints };
  }

  /** Keeps only the rows of a bucket that its listing has confirmed. */
  keepConfirmed(bucket: number, checked: CheckedRows | undefined): void {
    const table = this.#tables[bucket] as RowTable;
    for (let at = table.size - 1; at >= 0; at -= 1) {
      const sent = checked?.rows.findVersion(table.words, at * ROW_WORDS) ?? -1;
      if (checked?.found[sent] !== 1) this.#remove(table, at);
    }
  }

  /** Adds a page and its rows, except those of tasks that the master holds otherwise. A listing of every bucket must follow. */
  addUnchecked(name: string, page: IndexPage, loaded: readonly ReadonlyMap<TaskId, unknown>[]): void {
    const { queues, words } = page;
    const tag = this.pages.add(name, countRows(page));
    for (let start = 0; start < words.length; start += ROW_WORDS) {
      const bucket = findBucket(words, start);
      const table = this.#tables[bucket] as RowTable;
      const at = table.find(words, start);
      if (at < 0 && loaded[bucket]?.size && loaded[bucket].has(readIdWords(words, start))) continue;
      // Pages are read oldest first.
      if (at >= 0) this.#remove(table, at);
      const queue = queues[words[start + ROW.queueAndPage] as number] as string;
      if (this.#add(words, start, queue)) this.#markStored(table, table.size - 1, tag);
    }
  }

  /** Records that a page exists, and which rows it stores. `page` is undefined if it is of no use. */
  markStored(name: string, page: IndexPage | undefined): void {
    const tag = this.pages.add(name, page === undefined ? 0 : countRows(page));
    if (page === undefined) return;
    for (let start = 0; start < page.words.length; start += ROW_WORDS) {
      const table = this.#tables[findBucket(page.words, start)] as RowTable;
      const at = table.findVersion(page.words, start);
      if (at >= 0) this.#markStored(table, at, tag);
    }
  }

  #markStored(table: RowTable, at: number, tag: number): void {
    table.words[at * ROW_WORDS + ROW.queueAndPage] = (tag << QUEUE_BITS) | findQueueNumber(table, at);
    if (at >= table.stored) this.#stored += 1;
    table.markStored(at);
  }

  /** Returns a page of the rows that no page stores. */
  buildPage(): IndexPage {
    const page = new PageBuilder();
    for (const table of this.#tables)
      for (let at = table.stored; at < table.size && !page.isFull; at += 1) this.#copy(table, at, page);
    return page.build();
  }

  /** Returns the names of the pages that `compact` should replace next. */
  selectForCompaction(): readonly string[] {
    return this.pages.selectForCompaction(this.#stored);
  }

  /** Returns a page of the current rows that only these pages are known to store. */
  compact(pages: ReadonlyMap<string, IndexPage | undefined>): IndexPage {
    const page = new PageBuilder();
    for (const [name, old] of pages) {
      if (old === undefined) continue;
      const { words } = old;
      const tag = this.pages.findTag(name);
      for (let start = 0; start < words.length && !page.isFull; start += ROW_WORDS) {
        const table = this.#tables[findBucket(words, start)] as RowTable;
        const at = table.find(words, start);
        const isStored = at >= 0 && at < table.stored;
        if (isStored && (table.words[at * ROW_WORDS + ROW.queueAndPage] as number) >>> QUEUE_BITS === tag)
          this.#copy(table, at, page);
      }
    }
    return page.build();
  }

  #copy(table: RowTable, at: number, page: PageBuilder): void {
    page.add(table.words, at * ROW_WORDS, this.queues.nameOf(findQueueNumber(table, at)));
  }

  #find(taskId: TaskId): number {
    const table = this.#size === 0 ? undefined : this.#tables[bucketIndexOf(taskId)];
    if (table === undefined || table.size === 0) return -1;
    writeIdWords(taskId, row, 0);
    const at = table.find(row, 0);
    // Malformed text can have the words of an id.
    return at >= 0 && isTaskId(taskId) ? at : -1;
  }

  #add(source: Int32Array, start: number, queue: string): boolean {
    const bucket = findBucket(source, start);
    const table = this.#tables[bucket] as RowTable;
    const number = table.size < ROWS_MAX ? this.queues.acquire(queue) : undefined;
    if (number === undefined) return false;
    const at = table.add(source, start);
    table.words[at * ROW_WORDS + ROW.queueAndPage] = number;
    const dueAt = readDueAt(source, start);
    if (dueAt < (this.#earliest[bucket] as number)) this.#earliest[bucket] = dueAt;
    if (dueAt < this.#dueAt) this.#dueAt = dueAt;
    this.#size += 1;
    return true;
  }

  #remove(table: RowTable, at: number): void {
    this.queues.release(findQueueNumber(table, at));
    if (at < table.stored) this.#stored -= 1;
    this.#size -= 1;
    table.remove(at);
  }

  #take(bucket: number, at: number): LoadedTask {
    const table = this.#tables[bucket] as RowTable;
    const task = { taskId: readIdWords(table.words, at * ROW_WORDS), dueAt: readDueAt(table.words, at * ROW_WORDS) };
    this.#remove(table, at);
    return task;
  }

  /** Scans the buckets that may have a task due by `from`. Taking tasks up to `until` spares the next scans. */
  #takeEarliest({ from, until, countMax }: Record<'from' | 'until' | 'countMax', number>): readonly LoadedTask[] {
    const taken: LoadedTask[] = [];
    if (this.#dueAt > from) return taken;
    for (const [bucket, table] of this.#tables.entries()) {
      if ((this.#earliest[bucket] as number) > from) continue;
      let earliest = Infinity;
      for (let at = table.size - 1; at >= 0; at -= 1) {
        const dueAt = readDueAt(table.words, at * ROW_WORDS);
        if (dueAt > until) earliest = Math.min(earliest, dueAt);
        else if (taken.push(this.#take(bucket, at)) === countMax) return taken;
      }
      this.#earliest[bucket] = earliest;
    }
    this.#dueAt = Math.min(...this.#earliest);
    return taken;
  }
}

/**
 * Returns undefined for a task that a master has to keep although it is not due: a cancellation must reach a child, and a
 * fleet keeps the release of a pinned task.
 */
export function toIndexEntry(taskId: TaskId, { value: spec, mzxid, isDue }: StoredSpec): IndexEntry | undefined {
  if (mzxid === undefined || isDue || spec.parent !== undefined || spec.pinnedTo !== undefined) return undefined;
  return { taskId, mzxid, queue: spec.queue, dueAt: spec.notBefore };
}

/** Lists the rows of a page that describe the version of their task's spec that `findMzxid` returns. */
export function* listCurrentEntries(
  { queues, words }: IndexPage,
  findMzxid: (taskId: TaskId) => number | undefined,
): Iterable<IndexEntry> {
  for (let start = 0; start < words.length; start += ROW_WORDS) {
    const taskId = readIdWords(words, start);
    const mzxid = findMzxid(taskId);
    if (mzxid === undefined) continue;
    const fingerprint = toFingerprint(taskId, mzxid);
    if (fingerprint[0] !== words[start + ROW.fingerprint] || fingerprint[1] !== words[start + ROW.fingerprint + 1])
      continue;
    const queue = queues[words[start + ROW.queueAndPage] as number] as string;
    yield { taskId, mzxid, queue, dueAt: readDueAt(words, start) };
  }
}

/** Whether a listing has left a task out, because it exists unchanged. */
export function isConfirmed({ rows, found }: CheckedRows, taskId: TaskId): boolean {
  writeIdWords(taskId, row, 0);
  return found[rows.find(row, 0)] === 1 && isTaskId(taskId);
}

function toFingerprint(taskId: TaskId, mzxid: number): Int32Array {
  idBytes.latin1Write(taskId);
  return computeFingerprint(idName, mzxid);
}

function findBucket(words: Int32Array, start: number): number {
  return (words[start + ID_WORDS - 1] as number) & (BUCKETS - 1);
}

function findQueueNumber({ words }: RowTable, at: number): number {
  return (words[at * ROW_WORDS + ROW.queueAndPage] as number) & QUEUE_MASK;
}

function readDueAt(words: Int32Array, start: number): number {
  return ((words[start + ROW.dueAtS] as number) >>> 0) * 1_000;
}
