import { performance } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { setInterval } from '@reeve/base/timers';
import { MEBIBYTE } from '@reeve/base/units';

const CHECK_MS = 1_000;
/** The event loop utilization below which a process counts as idle. */
const IDLE_UTILIZATION = 0.02;
/** A smaller young generation is not worth shrinking. */
const YOUNG_BYTES_MIN = 8 * MEBIBYTE;
/** A release takes several full collections, so it needs a longer pause in the work, a gain, and a small heap. */
const RELEASE = {
  idleChecksMin: 3,
  checksBetweenMin: 30,
  grownBytesMin: 16 * MEBIBYTE,
  heapBytesMax: 192 * MEBIBYTE,
  liveBytesMax: 48 * MEBIBYTE,
} as const;

/** Only the last resort makes V8 compact its heap and return its pool of free pages to the system. */
const COLLECTIONS = {
  minor: { type: 'minor' },
  major: { type: 'major' },
  release: { type: 'major', flavor: 'last-resort' },
} as const;

export type Collection = keyof typeof COLLECTIONS;

/** The memory of a process, and the event loop that fills it. */
interface ProcessMemory {
  /** Returns the event loop utilization since the last call. */
  takeUtilization(): number;
  measure(): { readonly youngBytes: number; readonly heapBytes: number; readonly residentBytes: number };
  collect(collection: Collection): void;
}

export interface ShrinkOptions {
  /** Whether the garbage of the start is worth a release too. */
  readonly releasesStartup: boolean;
  readonly memory?: ProcessMemory;
}

/**
 * Returns memory to the system after a burst. V8 does that only during a collection, and an idle process allocates too
 * little to start one. A minor collection is short, however large the heap is; a large heap gets no other.
 *
 * @returns a function that stops the checks
 */
export function shrinkWhenIdle({ releasesStartup, memory = new V8Memory() }: ShrinkOptions): () => void {
  let settledBytes = releasesStartup ? 0 : memory.measure().residentBytes;
  let idleChecks = 0;
  let checksSinceRelease = Number.POSITIVE_INFINITY;
  const timer = setInterval(() => {
    checksSinceRelease += 1;
    idleChecks = memory.takeUtilization() < IDLE_UTILIZATION ? idleChecks + 1 : 0;
    if (idleChecks === 0) return;
    const { youngBytes, heapBytes, residentBytes } = memory.measure();
    const isDue = idleChecks >= RELEASE.idleChecksMin && checksSinceRelease >= RELEASE.checksBetweenMin;
    if (isDue && residentBytes - settledBytes >= RELEASE.grownBytesMin && heapBytes <= RELEASE.heapBytesMax) {
      if (heapBytes > RELEASE.liveBytesMax) memory.collect('major');
      if (memory.measure().heapBytes <= RELEASE.liveBytesMax) memory.collect('release');
      settledBytes = memory.measure().residentBytes;
      checksSinceRelease = 0;
    } else if (youngBytes > YOUNG_BYTES_MIN) memory.collect('minor');
    // The collection itself is not work.
    memory.takeUtilization();
  }, CHECK_MS);
  timer.unref();
  return () => clearInterval(timer);
}

class V8Memory implements ProcessMemory {
  #utilization = performance.eventLoopUtilization();
  #gc: ((options: (typeof COLLECTIONS)[Collection]) => void) | undefined;

  takeUtilization(): number {
    const before = this.#utilization;
    this.#utilization = performance.eventLoopUtilization();
    return performance.eventLoopUtilization(this.#utilization, before).utilization;
  }

  measure(): ReturnType<ProcessMemory['measure']> {
    return {
      youngBytes: getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')?.space_size ?? 0,
      heapBytes: getHeapStatistics().used_heap_size,
      residentBytes: process.memoryUsage.rss(),
    };
  }

  collect(collection: Collection): void {
    if (this.#gc === undefined) {
      // The flag affects only new contexts, so the process gets no global `gc`.
      setFlagsFromString('--expose-gc');
      this.#gc = runInNewContext('gc') as (options: object) => void;
    }
    this.#gc(COLLECTIONS[collection]);
  }
}
