import { hash32, measureJson, unreachable } from '@reeve/base';
import {
  locateSegments,
  POSITIONS_PER_PAGE,
  type StreamHead,
  type StreamPage,
  type StreamSegment,
} from './stream-records.ts';
import { STREAM_BYTES_MAX, STREAM_LIMIT, type StreamFailure, type StreamWrite } from './stream-writes.ts';

/** Each change rewrites the head, so a head of this size is sealed first. It also bounds the number of pages. */
const REWRITE_BYTES_MAX = 1024;
/** A single change fills pages up to this size. */
const PAGE_BYTES = 32 * 1024;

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
  /** The position of the first valid chunk, by step and stream. */
  readonly #firstChunks = new Map<string, Map<string, number>>();
  #headBytes: number;
  #headEntries: number;
  #sealAtBytes = PAGE_BYTES;

  constructor(author: StreamAuthor, stored?: StoredStreams) {
    const { submittedAt, fence } = author;
    this.#author = author;
    this.#head = { submittedAt, firstPage: 0, page: 0, bytes: 0, segments: [], ...stored?.head, fence };
    this.#headBytes = measureJson(this.#head.segments);
    this.#headEntries = this.#head.segments.reduce((sum, { values }) => sum + values.length, 0);
    for (const { segment, start } of locateSegments([...(stored?.pages ?? []), this.#head]))
      this.#index(segment, start);
  }

  apply(writes: readonly StreamWrite[]): StreamChange {
    const change: StreamChange = { sealed: [], droppedPages: [], hadState: this.#head.stateBytes !== undefined };
    this.#sealAtBytes = REWRITE_BYTES_MAX;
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
      case 'step':
        for (const [stream, voids] of this.#firstChunks.get(write.step) ?? []) {
          this.#append({ stream, step: write.step, voids }, 'null', change);
        }
        return;
      case 'chunk':
        if (this.#head.bytes + Buffer.byteLength(write.json) > STREAM_BYTES_MAX) change.failure = STREAM_LIMIT;
        else this.#append({ stream: write.stream, step: write.step }, write.json, change);
        return;
      case 'publish':
        return this.#publish(write, change);
      default:
        unreachable(write);
    }
  }

  #begin({ owner }: Write<'begin'>, change: StreamChange): void {
    const head = this.#head;
    const { submittedAt } = this.#author;
    const isSameTask = head.submittedAt === submittedAt;
    if (isSameTask && owner !== undefined && owner === head.owner) return;
    Object.assign(head, { submittedAt, owner, serial: undefined, replay: undefined });
    if (!isSameTask) head.stateBytes = undefined;
    else if (head.bytes === 0) return;
    for (let page = head.firstPage; page < head.page - change.sealed.length; page += 1) change.droppedPages.push(page);
    // Page numbers continue, so that no id is used twice.
    this.#turnPage();
    head.firstPage = head.page;
    head.follows = undefined;
    head.bytes = 0;
    this.#firstChunks.clear();
    change.sealed = [];
    change.head = head;
  }

  #publish({ json, replay }: Write<'publish'>, change: StreamChange): void {
    const head = this.#head;
    if (replay !== undefined) {
      const [last, next] = [head.replay, { ...replay, run: this.#author.run, hash: hash32(json, 0) }];
      const lead = last?.run === next.run ? next.outcome - last.outcome || next.write - last.write : 1;
      // Another value at the same position means that a retry has taken another branch.
      if (lead < 0 || (lead === 0 && next.hash === last?.hash)) return;
      head.replay = next;
    }
    head.stateBytes = Buffer.byteLength(json);
    change.state = json;
    change.head = head;
  }

  #append(source: Pick<StreamSegment, 'stream' | 'step' | 'voids'>, json: string, change: StreamChange): void {
    const head = this.#head;
    const { fence } = head;
    if (this.#headBytes >= this.#sealAtBytes) {
      change.sealed.push({ page: head.page, segments: head.segments });
      this.#turnPage();
    }
    this.#sealAtBytes = PAGE_BYTES;
    let bytes = Buffer.byteLength(json) + 1;
    let segment = head.segments.at(-1);
    const isReset = (source.voids ?? segment?.voids) !== undefined;
    if (isReset || segment?.fence !== fence || segment.stream !== source.stream || segment.step !== source.step) {
      segment = { fence, ...source, values: [] };
      bytes += measureJson(segment);
      head.segments.push(segment);
      this.#index(segment, head.page * POSITIONS_PER_PAGE + this.#headEntries);
    }
    segment.values.push(JSON.parse(json));
    this.#headEntries += 1;
    this.#headBytes += bytes;
    head.bytes += bytes;
    change.head = head;
  }

  #turnPage(): void {
    const last = this.#head.segments.at(-1);
    const position = this.#head.page * POSITIONS_PER_PAGE + this.#headEntries - 1;
    this.#head.follows = last && { fence: last.fence, position };
    this.#head.page += 1;
    this.#head.segments = [];
    this.#headBytes = 0;
    this.#headEntries = 0;
  }

  #index({ stream, step, voids }: StreamSegment, start: number): void {
    if (step === undefined) return;
    const byStream = this.#firstChunks.get(step) ?? new Map<string, number>();
    this.#firstChunks.set(step, byStream);
    if (voids !== undefined) byStream.delete(stream);
    else if (!byStream.has(stream)) byStream.set(stream, start);
  }
}
