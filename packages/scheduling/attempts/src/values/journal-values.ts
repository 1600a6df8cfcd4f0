import { eachLimited, measureJson } from '@reeve/base';
import { TABLES } from '@reeve/run-log';
import { type BlobClient, BlobError } from '@reeve/task-store';
import { findEntryBlob, INLINE_BYTES_MIN, type JournalEntry, type TaskId } from '@reeve/tasks';
import { INTERRUPTION_ENTRY, isStepEntry, JOURNAL_BYTES_MAX, JOURNAL_ENTRY_BYTES_MAX } from '@reeve/tasks/journal';

const DOWNLOADS_IN_FLIGHT = 8;
/** Errors, small signals and references cannot move to the blob store, so they have room beyond `JOURNAL_BYTES_MAX`. */
const STORED_BYTES_MAX = 2 * JOURNAL_BYTES_MAX;

/** Tries and the summaries of failed children have limits of their own, so that they never take the room of a result. */
function measureEntry(entry: JournalEntry): number {
  if (entry.name.startsWith(TABLES.summaries)) return 0;
  const hasTries = entry.failedTries !== undefined || entry.lastTry !== undefined;
  return measureJson(hasTries ? { ...entry, failedTries: undefined, lastTry: undefined } : entry);
}
/** A task whose journal is full still has this much room to clean up and to undo its steps. */
const CLEAN_UP_BYTES_MAX = JOURNAL_BYTES_MAX / 2;

/** Keeps one journal within its size in the coordinators, by moving step results to the blob store. */
export class JournalValues {
  readonly #blobs: BlobClient;
  readonly #taskId: TaskId;
  readonly #sizes = new Map<string, number>();
  #bytes = 0;

  constructor(blobs: BlobClient, taskId: TaskId) {
    this.#blobs = blobs;
    this.#taskId = taskId;
  }

  /** Returns stored entries with their values. @throws BlobError */
  async load(stored: readonly JournalEntry[], signal: AbortSignal): Promise<readonly JournalEntry[]> {
    for (const entry of stored) this.#count(entry.name, measureEntry(entry));
    const entries = [...stored];
    const large = [...stored.entries()].filter(([, entry]) => findEntryBlob(entry));
    if (large.length === 0) return entries;
    const options = { signal, isCached: true, waiter: this.#taskId };
    await eachLimited(large, DOWNLOADS_IN_FLIGHT, async ([at, { valueBlob, ...entry }]) => {
      if (valueBlob !== undefined) entries[at] = { ...entry, value: await this.#blobs.load(valueBlob, options) };
      if (entry.signal?.payloadBlob === undefined) return;
      const { payloadBlob, ...received } = entry.signal;
      entries[at] = { ...entry, signal: { ...received, payload: await this.#blobs.load(payloadBlob, options) } };
    });
    return entries;
  }

  isInline(entry: JournalEntry): boolean {
    if (entry.value === undefined || !isStepEntry(entry)) return true;
    // The first test spares most entries from being measured.
    return (
      this.#blobs.isInline(entry.value, INLINE_BYTES_MIN) || this.#blobs.isInline(entry.value, this.#findRoom(entry))
    );
  }

  /** Returns the entry to write. @throws BlobError */
  async store(entry: JournalEntry, signal: AbortSignal): Promise<JournalEntry> {
    if (this.isInline(entry)) return entry;
    const { value, ...rest } = entry;
    const valueBlob = await this.#blobs.store(value, {
      taskId: this.#taskId,
      what: 'step result',
      inlineMax: this.#findRoom(entry),
      signal,
      isCached: true,
    });
    return valueBlob === undefined ? entry : { ...rest, valueBlob };
  }

  /** Counts an entry that is about to be written. Idempotent. @throws BlobError */
  admit(entry: JournalEntry): JournalEntry {
    const bytes = measureEntry(entry);
    const total = this.#bytes - (this.#sizes.get(entry.name) ?? 0) + bytes;
    const isCleanUp = !isStepEntry(entry) || entry.undoes !== undefined || this.#sizes.has(INTERRUPTION_ENTRY);
    if (bytes > JOURNAL_ENTRY_BYTES_MAX || total > STORED_BYTES_MAX + (isCleanUp ? CLEAN_UP_BYTES_MAX : 0)) {
      const message = `Its record has ${bytes} inline bytes, and those of the task ${total}; the limits are ${JOURNAL_ENTRY_BYTES_MAX} and ${STORED_BYTES_MAX}. Move work into child tasks.`;
      throw new BlobError({ code: 'value_refused' }, message);
    }
    this.#count(entry.name, bytes);
    return entry;
  }

  #findRoom({ value: _, ...rest }: JournalEntry): number {
    const free = JOURNAL_BYTES_MAX - this.#bytes + (this.#sizes.get(rest.name) ?? 0);
    return Math.max(
      INLINE_BYTES_MIN,
      Math.min(JOURNAL_ENTRY_BYTES_MAX, free) - measureEntry(rest) - ',"value":'.length,
    );
  }

  #count(name: string, bytes: number): void {
    this.#bytes += bytes - (this.#sizes.get(name) ?? 0);
    this.#sizes.set(name, bytes);
  }
}
