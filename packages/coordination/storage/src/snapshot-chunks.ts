import { sleep } from '@reeve/base/timers';
import { SLICE_HEAD_BYTES, writeSliceHead } from './snapshot-format.ts';

/** The fraction of time spent serializing a background snapshot. */
const TIME_FRACTION = 0.1;
const CHUNK_MS_MIN = 1;
const CHUNK_BYTES_MAX = 4 * 1024 * 1024;

/** A fuzzy snapshot: its slices are serialized while writes continue. */
export interface SnapshotSource {
  /** The snapshot contains all changes up to this zxid. It may contain later ones, so replay must be idempotent. */
  readonly zxid: number;
  readonly slices: Iterable<Buffer>;
  /** The last zxid that the slices may reflect. Call it after the last slice. */
  lastZxidSeen(): number;
}

/** Whether to serialize in the background or at full speed, and a signal to cancel. */
export interface SnapshotPace {
  readonly pace: 'background' | 'foreground';
  readonly signal: AbortSignal;
}

/** Several slices, for one write. */
export interface SnapshotChunk {
  /** The slices in file format, each preceded by its length and checksum. */
  readonly bytes: Buffer;
  readonly slices: readonly Buffer[];
}

/**
 * Yields a snapshot's slices in chunks. In the background, serialization takes about a tenth of the time, in addition
 * to the time that the consumer spends on each chunk.
 *
 * @throws the abort reason of `signal`
 */
export async function* snapshotChunks(
  source: SnapshotSource,
  { pace, signal }: SnapshotPace,
): AsyncGenerator<SnapshotChunk> {
  const chunker = new Chunker(source.slices);
  for (let chunk = chunker.next(); chunk.slices.length > 0; chunk = chunker.next()) {
    yield chunk;
    if (pace === 'foreground') signal.throwIfAborted();
    else await sleep(chunker.pauseMs, { signal });
  }
}

/**
 * Throttles serialization to a fraction of the time. The pause is proportional to the time that the last chunk took. If
 * load delays the end of a pause, the next chunk is larger, so the snapshot progresses under any load.
 */
class Chunker {
  readonly #slices: Iterator<Buffer>;
  #endedMs = performance.now();
  #tookMs = 0;

  constructor(slices: Iterable<Buffer>) {
    this.#slices = slices[Symbol.iterator]();
  }

  /** How long to yield before the next chunk. */
  get pauseMs(): number {
    return this.#tookMs * (1 / TIME_FRACTION - 1);
  }

  /** Returns the next chunk. It has no slices at the end. */
  next(): SnapshotChunk {
    const startedMs = performance.now();
    const lateMs = startedMs - this.#endedMs - this.pauseMs;
    const untilMs = startedMs + Math.max(CHUNK_MS_MIN, lateMs * TIME_FRACTION);
    const slices: Buffer[] = [];
    let length = 0;
    while (length === 0 || (length < CHUNK_BYTES_MAX && performance.now() < untilMs)) {
      const slice = this.#slices.next();
      if (slice.done === true) break;
      slices.push(slice.value);
      length += SLICE_HEAD_BYTES + slice.value.length;
    }
    const bytes = Buffer.allocUnsafe(length);
    let at = 0;
    for (const slice of slices) {
      writeSliceHead(bytes, at, slice);
      at += SLICE_HEAD_BYTES + slice.copy(bytes, at + SLICE_HEAD_BYTES);
    }
    this.#endedMs = performance.now();
    this.#tookMs = this.#endedMs - startedMs;
    return { bytes, slices };
  }
}
