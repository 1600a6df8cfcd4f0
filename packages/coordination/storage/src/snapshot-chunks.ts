import { eventLoopUtilization } from 'node:perf_hooks';
import { sleep } from '@reeve/base/timers';
import { SLICE_HEAD_BYTES, writeSliceHead } from './snapshot-format.ts';

/** The fraction of time spent serializing a background snapshot, if other work takes all the rest, and if there is none. */
const TIME_FRACTION = { busy: 0.1, idle: 0.6 } as const;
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
 * Yields a snapshot's slices in chunks. In the background, serialization takes a tenth of the time of a busy process, and
 * more of an idle one, because a crash before its end means a longer replay.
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
    else await chunker.pause(signal);
  }
}

/**
 * Throttles serialization to a fraction of the time. The pause is proportional to the time that the last chunk took. If
 * load delays the end of a pause, the next chunk is larger, so the snapshot progresses under any load.
 */
class Chunker {
  readonly #slices: Iterator<Buffer>;
  #endedMs = performance.now();
  #pauseMs = 0;
  /** How much of the last pause the event loop spent on other work. */
  #utilization = 1;

  constructor(slices: Iterable<Buffer>) {
    this.#slices = slices[Symbol.iterator]();
  }

  /** Yields to other work before the next chunk. */
  async pause(signal: AbortSignal): Promise<void> {
    const before = eventLoopUtilization();
    await sleep(this.#pauseMs, { signal });
    this.#utilization = eventLoopUtilization(before).utilization;
  }

  /** Returns the next chunk. It has no slices at the end. */
  next(): SnapshotChunk {
    const startedMs = performance.now();
    const lateMs = startedMs - this.#endedMs - this.#pauseMs;
    const untilMs = startedMs + Math.max(CHUNK_MS_MIN, lateMs * TIME_FRACTION.busy);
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
    this.#pauseMs = computePauseMs(this.#endedMs - startedMs, this.#utilization);
    return { bytes, slices };
  }
}

function computePauseMs(tookMs: number, utilization: number): number {
  const periods = utilization / TIME_FRACTION.busy + (1 - utilization) / TIME_FRACTION.idle;
  return tookMs * (periods - 1);
}
