import { sleep } from '@reeve/base/timers';
import type { TaskHandle, TaskReport } from '@reeve/sdk';
import { decryptRecord, type Keys } from '@reeve/sdk-core/encryption';
import type { AttemptLogs, LogPiece } from './attempt-logs.ts';
import { type LogLayout, locateLog, type Segment, type StoredTail } from './log-layout.ts';

/** Poll interval by attempt state. */
const POLL_MS = { running: 500, waiting: 1_000 };
/** At least the size of a stored tail. */
const RECENT_BYTES = 16 * 1024;
const ELLIPSIS_BYTES = Buffer.byteLength('…');

/** An item in a log stream. */
export type LogPart =
  | { readonly kind: 'text'; readonly from: number; readonly bytes: Buffer; readonly total: number }
  /** This many bytes were discarded. */
  | { readonly kind: 'gap'; readonly bytes: number }
  /** Only the tail of the log was kept, and it follows. */
  | { readonly kind: 'end_only' };

export interface LogReadOptions {
  /** As users count, without resumptions. */
  readonly attempt: number;
  /** Offset of the first byte. A negative offset counts from the end. */
  readonly from?: number;
  readonly until: 'so far' | 'to its end';
  readonly signal: AbortSignal;
  /** Waits between polls. */
  readonly wait?: (ms: number) => Promise<void>;
  /** Decrypts the log of an encrypted task, or names the missing key. Offsets then count the bytes of the result. */
  readonly decrypt?: { readonly keys: Keys | undefined } | undefined;
}

export interface LogSources {
  readonly task: Pick<TaskHandle, 'taskId' | 'describe'>;
  readonly logs: Pick<AttemptLogs, 'read'>;
  /** Reads the log of a recorded attempt from history. */
  readonly archive?: (report: TaskReport, attempt: number) => Promise<LogPiece | undefined>;
}

/**
 * Streams an attempt's output across its resumptions, from the workers or else from history or the task record. Returns the
 * task's state before the last read, or `undefined` if aborted.
 */
export async function* streamAttemptLog(
  sources: LogSources,
  options: LogReadOptions,
): AsyncGenerator<LogPart, TaskReport | undefined> {
  const { attempt, until, signal } = options;
  const wait = options.wait ?? ((ms) => sleep(ms, { signal }).catch(() => undefined));
  let cursor: Pick<LogCursor, 'advance'> | undefined;
  while (!signal.aborted) {
    // Read the state first: if the attempt is over by now, the following log read is complete.
    const report = await sources.task.describe();
    const layout = locateLog(report, attempt);
    const isDecrypted = options.decrypt !== undefined && report.spec.encryptionKeyId !== undefined;
    cursor ??= isDecrypted ? new DecryptingCursor(sources, options) : new LogCursor(sources, options);
    yield* cursor.advance(report, layout);
    if (layout.state === 'over' || until === 'so far') return report;
    await wait(POLL_MS[layout.state]);
  }
  return undefined;
}

/** A reader's offset in a log. Yields each byte once, whichever source has it. */
class LogCursor {
  readonly #sources: LogSources;
  readonly #signal: AbortSignal;
  /** Negative until the size of the log is known. */
  #at: number;
  #total = 0;
  #lastAttempt: number | undefined;
  /** The end of the output so far. */
  #recent: Buffer = Buffer.alloc(0);
  #archived: { readonly attempt: number; readonly log: LogPiece | undefined } | undefined;

  constructor(sources: LogSources, { from = 0, signal }: LogReadOptions) {
    this.#sources = sources;
    this.#signal = signal;
    this.#at = from;
  }

  /** Yields the output up to the current end of the log. */
  async *advance(report: TaskReport, { earlier, last, tail }: LogLayout): AsyncGenerator<LogPart> {
    // Without recorded segments, each resumption starts at 0.
    if (last.attempt !== (this.#lastAttempt ?? last.attempt)) this.#at = Math.min(this.#at, last.from);
    this.#lastAttempt = last.attempt;
    const size = Number.isFinite(last.to) ? last.to : (await this.#fetch(report, last, Number.MAX_SAFE_INTEGER))?.total;
    if (size === undefined && earlier.length === 0) {
      if (last.state === 'over' && tail !== undefined) yield* this.#readOnlyTail(tail);
      return;
    }
    this.#total = size ?? last.from;
    if (this.#at < 0) this.#at = Math.max(0, this.#total + this.#at);
    const stored = Number.isFinite((earlier[0] ?? last).to) ? tail : undefined;
    for (const segment of [...earlier, last]) yield* this.#readSegment(report, segment, stored);
    // Reports the size even if there is no new output.
    yield this.#toText(Math.min(this.#at, this.#total), Buffer.alloc(0));
  }

  async *#readSegment(report: TaskReport, segment: Segment, tail: StoredTail | undefined): AsyncGenerator<LogPart> {
    const to = Math.min(segment.to, this.#total);
    const stored = tail?.from !== undefined && Number.isFinite(segment.to) ? { ...tail, from: tail.from } : undefined;
    while (this.#at < to && !this.#signal.aborted) {
      const wanted = Math.max(this.#at, segment.from);
      const isStored = stored !== undefined && stored.from <= wanted;
      const piece = isStored ? stored : ((await this.#fetch(report, segment, wanted)) ?? stored);
      if (piece === undefined) return;
      const from = Math.max(wanted, piece.from);
      const end = Math.min(to, piece.from + piece.bytes.length);
      if (end <= from) return;
      if (from > this.#at) yield { kind: 'gap', bytes: from - this.#at };
      this.#at = end;
      yield this.#toText(from, piece.bytes.subarray(from - piece.from, end - piece.from));
    }
  }

  /** Reads a segment from its worker or from history. All offsets are those of the whole log. */
  async #fetch(report: TaskReport, segment: Segment, from: number): Promise<LogPiece | undefined> {
    const { logs, archive } = this.#sources;
    const { attempt, state } = segment;
    let piece = this.#archived?.attempt === attempt ? this.#archived.log : undefined;
    piece ??= await logs.read(segment, from - segment.from);
    if (piece === undefined && state === 'over') {
      piece = await archive?.(report, attempt);
      this.#archived = { attempt, log: piece };
    }
    return piece && { bytes: piece.bytes, from: segment.from + piece.from, total: segment.from + piece.total };
  }

  /** The offset of a truncated tail is unknown here, so its text shows where the output so far ends. */
  *#readOnlyTail({ bytes, from }: StoredTail): Generator<LogPart> {
    let start = this.#at < 0 ? Math.max(0, bytes.length + this.#at) : Math.min(this.#at, bytes.length);
    if (from === undefined) {
      const overlap = measureOverlap(this.#recent, bytes.subarray(ELLIPSIS_BYTES));
      if (overlap === 0) yield { kind: 'end_only' };
      if (this.#at >= 0) start = overlap === 0 ? 0 : ELLIPSIS_BYTES + overlap;
    }
    this.#total = bytes.length;
    this.#at = bytes.length;
    yield this.#toText(start, bytes.subarray(start));
  }

  #toText(from: number, bytes: Buffer): LogPart {
    this.#recent = Buffer.concat([this.#recent, bytes.subarray(-RECENT_BYTES)]).subarray(-RECENT_BYTES);
    return { kind: 'text', from, bytes, total: this.#total };
  }
}

/** Returns the length of the longest end of `before` with which `after` starts. */
function measureOverlap(before: Buffer, after: Buffer): number {
  let length = Math.min(before.length, after.length);
  while (length > 0 && before.compare(after, 0, length, before.length - length) !== 0) length -= 1;
  return length;
}

/** Reads an encrypted log from its start, because an offset in the plaintext says nothing about the ciphertext. */
class DecryptingCursor {
  readonly #cursor: LogCursor;
  readonly #keys: Keys | undefined;
  /** The first byte to return. A negative offset counts from the end of the first read. */
  #from: number;
  #total = 0;
  /** The start of a line whose end has not been read. */
  #partial = '';
  /** Whether a gap may have cut the start of the next line. */
  #isCut = false;

  constructor(sources: LogSources, options: LogReadOptions) {
    this.#cursor = new LogCursor(sources, { ...options, from: 0 });
    this.#keys = options.decrypt?.keys;
    this.#from = options.from ?? 0;
  }

  async *advance(report: TaskReport, layout: LogLayout): AsyncGenerator<LogPart> {
    const parts: LogPart[] = [];
    for await (const part of this.#cursor.advance(report, layout)) parts.push(await this.#decrypt(part));
    if (this.#from < 0) this.#from = Math.max(0, this.#total + this.#from);
    for (const part of parts) {
      if (part.kind !== 'text') yield part;
      else if (part.from + part.bytes.length >= Math.min(this.#from, this.#total)) {
        const skipped = Math.min(part.bytes.length, Math.max(0, this.#from - part.from));
        yield { kind: 'text', from: part.from + skipped, bytes: part.bytes.subarray(skipped), total: this.#total };
      }
    }
  }

  async #decrypt(part: LogPart): Promise<LogPart> {
    if (part.kind !== 'text') {
      [this.#partial, this.#isCut] = ['', true];
      return part;
    }
    const text = this.#partial + part.bytes.toString();
    const end = text.lastIndexOf('\n') + 1;
    const start = this.#isCut && !text.startsWith('[') ? text.indexOf('\n') + 1 : 0;
    [this.#partial, this.#isCut] = [text.slice(end), this.#isCut && end === 0];
    const bytes = Buffer.from((await decryptRecord(this.#keys, { log: text.slice(start, end) }, 'keep')).log);
    this.#total += bytes.length;
    return { kind: 'text', from: this.#total - bytes.length, bytes, total: this.#total };
  }
}
