import { hash32, measureJson, unreachable } from '@reeve/base';
import {
  locateSegments,
  POSITIONS_PER_PAGE,
  type StreamHead,
  type StreamPage,
  type StreamSegment,
  toHeaderKey,
} from './stream-records.ts';
import { STREAM_BYTES_MAX, STREAM_LIMIT, type StreamFailure, type StreamWrite } from './stream-writes.ts';
import { ValidChunks } from './valid-chunks.ts';

/** Each change rewrites the head, so a head of this size is sealed first. A long log has larger pages, to have fewer. */
const REWRITE_BYTES_MAX = { short: 1024, long: 8 * 1024 };
const SHORT_LOG_PAGES = 2_048;
/** A single change fills pages up to this size. */
const PAGE_BYTES = 32 * 1024;
/** Void chunks stay in a log up to this size, so that a reader within them needs only the reset of their step. */
const COMPACT_FROM_BYTES = STREAM_BYTES_MAX;
/** Packing the headers of a smaller log saves too little. */
const PACK_FROM_BYTES = 2 * STREAM_BYTES_MAX;
/** What one change writes to erase void chunks. */
const ERASURE_BYTES_MAX = 96 * 1024;
/** The path and framing of one write. */
const OPERATION_BYTES = 128;
const STORED_BYTES_MAX = 24 * 1024 * 1024;
/** One transaction has to delete all pages. */
const PAGES_MAX = 5_120;
/** A restart keeps the newest pages within these limits, for the readers that are behind. */
const RESTART_KEEPS = { pages: 64, bytes: 256 * 1024 };

const STORAGE_LIMIT: StreamFailure = {
  code: 'stream_limit',
  message: `The task's streams exceed ${STORED_BYTES_MAX} bytes or ${PAGES_MAX} pages of storage. Write larger chunks, or start again with "reeve tasks retry --fresh".`,
};

/** The attempt that writes a log. */
export interface StreamAuthor {
  readonly submittedAt: number;
  readonly fence: number;
  /** The number of manual retries. */
  readonly run: number;
}

export interface StoredStreams {
  readonly head: StreamHead;
  /** The sealed pages, in order. */
  readonly pages: readonly StreamPage[];
}

/** What one transaction has to store. It is valid until the next call of `apply`. */
export interface StreamChange {
  /** Undefined if nothing has changed. */
  head?: StreamHead;
  sealed: StreamPage[];
  /** Earlier pages, without their void chunks. */
  erased: StreamPage[];
  readonly droppedPages: number[];
  readonly hadState: boolean;
  /** The new published state as JSON. */
  state?: string;
  /** Why the remaining writes were not applied. */
  failure?: StreamFailure;
}

type Write<Kind> = Extract<StreamWrite, { kind: Kind }>;

/** Turns the writes of one attempt into changes of its task's stored streams. */
export class StreamLog {
  readonly #author: StreamAuthor;
  readonly #head: { -readonly [Field in keyof StreamHead]: StreamHead[Field] };
  #valid = new ValidChunks();
  /** The index of each header in a packed head. */
  readonly #headers = new Map<string, number>();
  /** The approximate size of each sealed page, oldest first. */
  #pageBytes: number[] = [];
  #headBytes = 0;
  #headEntries = 0;
  #sealAtBytes = PAGE_BYTES;

  constructor(author: StreamAuthor, stored?: StoredStreams) {
    const { submittedAt, fence } = author;
    this.#author = author;
    this.#head = { submittedAt, firstPage: 0, page: 0, bytes: 0, segments: [], ...stored?.head, fence };
    for (const segment of this.#head.segments) {
      this.#headBytes += this.#addHeader(segment) + measureValues(segment) + segment.values.length;
      this.#headEntries += segment.values.length;
    }
    const isOfRun = ({ page }: StreamPage) => page >= (this.#head.runPage ?? 0);
    for (const page of [...(stored?.pages ?? []), this.#head]) {
      let pageBytes = 0;
      for (const { segment, start } of locateSegments([page])) {
        const bytes = measureValues(segment);
        pageBytes += bytes + segment.values.length + segment.stream.length + (segment.step?.length ?? 0);
        if (isOfRun(page)) this.#valid.add(segment, start, bytes);
      }
      if (page !== this.#head) this.#pageBytes.push(pageBytes);
    }
    for (const page of stored?.pages.filter(isOfRun) ?? []) this.#valid.seal(page);
  }

  apply(writes: readonly StreamWrite[]): StreamChange {
    const { stateBytes, page, firstPage, bytes } = this.#head;
    const change: StreamChange = { sealed: [], erased: [], droppedPages: [], hadState: stateBytes !== undefined };
    this.#sealAtBytes = REWRITE_BYTES_MAX[page - firstPage < SHORT_LOG_PAGES ? 'short' : 'long'];
    if (bytes > COMPACT_FROM_BYTES) this.#eraseVoidChunks(change);
    for (const write of writes) {
      if (this.#takeSerial(write, change)) this.#applyOne(write, change);
      if (change.failure !== undefined) break;
    }
    return change;
  }

  /** Returns whether the write is the next one. */
  #takeSerial(write: StreamWrite, change: StreamChange): boolean {
    if (!('serial' in write)) return true;
    const next = (this.#head.serial ?? -1) + 1;
    if (write.serial === next) this.#head.serial = next;
    else if (write.serial > next) {
      const message = `The worker sent write ${write.serial} before write ${next}. Resend writes until a poll that carries them is answered.`;
      change.failure = { code: 'stream_invalid', message };
    }
    return write.serial === next;
  }

  #applyOne(write: StreamWrite, change: StreamChange): void {
    switch (write.kind) {
      case 'begin':
        return this.#begin(write, change);
      case 'step': {
        const step = this.#qualify(write.step);
        for (const [stream, voids] of this.#valid.listStreams(step))
          this.#append({ stream, step, voids }, 'null', change);
        return;
      }
      case 'chunk':
        return this.#appendChunk(write, change);
      case 'publish':
        return this.#publish(write, change);
      default:
        unreachable(write);
    }
  }

  /** Every run may use the same step names, and the reset of a step must not void the chunks of an earlier run. */
  #qualify(step: string): string {
    const { restarts } = this.#head;
    return restarts ? `${step} (restart ${restarts})` : step;
  }

  #begin({ owner, restarts }: Write<'begin'>, change: StreamChange): void {
    const head = this.#head;
    const { submittedAt } = this.#author;
    const isSameTask = head.submittedAt === submittedAt;
    if (isSameTask && owner !== undefined && owner === head.owner) return;
    const isRestart = isSameTask && head.owner !== undefined && (restarts ?? 0) > (head.restarts ?? 0);
    Object.assign(head, { submittedAt, owner, restarts, serial: undefined, replay: undefined });
    if (!isSameTask) head.stateBytes = undefined;
    else if (head.bytes === 0) return;
    if (isRestart) return this.#beginRun(change);
    for (let page = head.firstPage; page < head.page - change.sealed.length; page += 1) change.droppedPages.push(page);
    // Page numbers continue, so that no id is used twice.
    this.#turnPage();
    head.firstPage = head.page;
    head.follows = undefined;
    head.bytes = 0;
    head.isPacked = undefined;
    this.#pageBytes = [];
    this.#valid = new ValidChunks();
    change.sealed = [];
    change.erased = [];
    change.head = head;
  }

  /** Continues the log after a restart, without its older pages. The kept chunks count towards no limit of the new run. */
  #beginRun(change: StreamChange): void {
    const head = this.#head;
    if (head.segments.length > 0) this.#seal(change);
    const sizes = this.#pageBytes;
    head.bytes = sizes.reduce((sum, bytes) => sum + bytes, 0);
    while (sizes.length > 1 && (sizes.length > RESTART_KEEPS.pages || head.bytes > RESTART_KEEPS.bytes)) {
      head.bytes -= sizes.shift() as number;
      change.droppedPages.push(head.firstPage);
      head.firstPage += 1;
    }
    head.runPage = head.page;
    this.#valid = new ValidChunks();
    change.erased = [];
    change.head = head;
  }

  #seal(change: StreamChange): void {
    const { page, segments, isPacked } = this.#head;
    const sealed = { page, segments, isPacked };
    change.sealed.push(sealed);
    this.#valid.seal(sealed);
    this.#pageBytes.push(this.#headBytes);
    this.#turnPage();
  }

  #publish({ json, replay, isKept = false, isNew = false }: Write<'publish'>, change: StreamChange): void {
    const head = this.#head;
    if (replay !== undefined) {
      const [last, next] = [head.replay, { ...replay, run: this.#author.run, hash: hash32(json, 0), isKept }];
      // A manual retry repeats the earlier run up to its first failure. What that run published later is obsolete.
      const isOnSamePath = last !== undefined && (last.run === next.run || (last.isKept === true && !isNew));
      const lead = isOnSamePath ? next.outcome - last.outcome || next.write - last.write : 1;
      // Another value at the same position means that a retry has taken another branch.
      if (lead < 0 || (lead === 0 && next.hash === last?.hash)) return;
      head.replay = next;
    }
    head.stateBytes = Buffer.byteLength(json);
    change.state = json;
    change.head = head;
  }

  #appendChunk({ stream, step, json }: Write<'chunk'>, change: StreamChange): void {
    const { bytes, page, firstPage } = this.#head;
    if (this.#valid.bytes + Buffer.byteLength(json) > STREAM_BYTES_MAX) change.failure = STREAM_LIMIT;
    else if (bytes >= STORED_BYTES_MAX || page - firstPage >= PAGES_MAX) change.failure = STORAGE_LIMIT;
    else this.#append({ stream, step: step && this.#qualify(step) }, json, change);
  }

  #append(source: Pick<StreamSegment, 'stream' | 'step' | 'voids'>, json: string, change: StreamChange): void {
    const head = this.#head;
    const { fence } = head;
    if (this.#headBytes >= this.#sealAtBytes) this.#seal(change);
    this.#sealAtBytes = PAGE_BYTES;
    const jsonBytes = Buffer.byteLength(json);
    let bytes = jsonBytes + 1;
    let segment = head.segments.at(-1);
    const isReset = (source.voids ?? segment?.voids) !== undefined;
    if (isReset || segment?.fence !== fence || segment.stream !== source.stream || segment.step !== source.step) {
      segment = { fence, ...source, values: [] };
      bytes += this.#addHeader(segment);
      head.segments.push(segment);
    }
    this.#valid.add(source, head.page * POSITIONS_PER_PAGE + this.#headEntries, jsonBytes);
    segment.values.push(JSON.parse(json));
    this.#headEntries += 1;
    this.#headBytes += bytes;
    head.bytes += bytes;
    change.head = head;
  }

  /** Returns the bytes that a segment adds to the head, apart from its values. */
  #addHeader({ values: _, ...header }: StreamSegment): number {
    if (!this.#head.isPacked) return measureJson({ ...header, values: [] });
    const key = toHeaderKey(header);
    const known = this.#headers.get(key);
    const index = known ?? this.#headers.size;
    this.#headers.set(key, index);
    return `[${index}],`.length + (known === undefined ? measureJson(header) + 1 : 0);
  }

  #eraseVoidChunks(change: StreamChange): void {
    const head = this.#head;
    let writtenBytes = 0;
    for (const { page, bytes, freedBytes } of this.#valid.erase()) {
      change.erased.push(page);
      head.bytes -= freedBytes;
      writtenBytes += bytes + OPERATION_BYTES;
      if (head.bytes <= COMPACT_FROM_BYTES || writtenBytes >= ERASURE_BYTES_MAX) break;
    }
    if (change.erased.length === 0) return;
    head.erasures = (head.erasures ?? 0) + 1;
    change.head = head;
  }

  #turnPage(): void {
    const head = this.#head;
    const last = head.segments.at(-1);
    const position = head.page * POSITIONS_PER_PAGE + this.#headEntries - 1;
    head.follows = last && { fence: last.fence, position };
    head.page += 1;
    head.segments = [];
    // Pack the headers of a large log. Void chunks are erased, so only headers can make it this large.
    if (head.bytes > PACK_FROM_BYTES) head.isPacked = true;
    this.#headBytes = 0;
    this.#headEntries = 0;
    this.#headers.clear();
  }
}

/** The size of the values as JSON, without separators. */
function measureValues({ values }: StreamSegment): number {
  return measureJson(values) - values.length - 1;
}
