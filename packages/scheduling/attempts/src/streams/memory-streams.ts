import { decodeValue } from '@reeve/base/values';
import {
  listStreamEvents,
  STREAM_START,
  type StreamFailure,
  type StreamHead,
  StreamLog,
  type StreamPage,
  type StreamWrite,
} from '@reeve/tasks';

/** The streams of a task that runs without a coordinator. */
export class MemoryStreams {
  /** Every stored state, in order. */
  readonly published: unknown[] = [];
  failure: StreamFailure | undefined;
  isUsed = false;
  readonly #log = new StreamLog({ submittedAt: 0, fence: 0, run: 0 });
  readonly #sealed: StreamPage[] = [];
  #head: StreamHead | undefined;

  write(write: StreamWrite): void {
    if (this.failure !== undefined) return;
    const { head, sealed, droppedPages, state, failure } = this.#log.apply([write]);
    this.#sealed.splice(0, droppedPages.length);
    this.#sealed.push(...sealed);
    this.#head = head ?? this.#head;
    if (state !== undefined) this.published.push(decodeValue(JSON.parse(state), 'state'));
    this.failure = failure;
    this.isUsed = true;
  }

  /** Returns the valid chunks by stream. */
  read(): Record<string, unknown[]> {
    const streams = new Map<string, unknown[]>();
    const listed = this.#head && listStreamEvents([...this.#sealed, this.#head], STREAM_START);
    for (const event of listed?.events ?? []) {
      if (event.type === 'chunk') streams.getOrInsert(event.stream, []).push(decodeValue(event.value, 'chunk'));
    }
    return Object.fromEntries(streams);
  }
}
