import { performance } from 'node:perf_hooks';
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { setInterval } from '@reeve/base/timers';

const CHECK_MS = 1_000;
/** The event loop utilization below which a process counts as idle. */
const IDLE_UTILIZATION = 0.02;
/** A smaller young generation is not worth shrinking. */
const YOUNG_BYTES_MIN = 8 * 1024 * 1024;

/** V8's young generation, and the event loop that fills it. */
export interface YoungGeneration {
  /** Returns the event loop utilization since the last call. */
  takeUtilization(): number;
  measureBytes(): number;
  collect(): void;
}

/**
 * Returns the memory of V8's young generation after a burst. V8 shrinks it only during a collection, and an idle
 * process allocates too little to start one. A minor collection is short, however large the heap is.
 *
 * @returns a function that stops the checks
 */
export function shrinkWhenIdle(young: YoungGeneration = new V8YoungGeneration()): () => void {
  const timer = setInterval(() => {
    if (young.takeUtilization() < IDLE_UTILIZATION && young.measureBytes() > YOUNG_BYTES_MIN) young.collect();
  }, CHECK_MS);
  timer.unref();
  return () => clearInterval(timer);
}

type Collect = (options: { readonly type: 'minor' }) => void;

class V8YoungGeneration implements YoungGeneration {
  #utilization = performance.eventLoopUtilization();
  #collect: Collect | undefined;

  takeUtilization(): number {
    const before = this.#utilization;
    this.#utilization = performance.eventLoopUtilization();
    return performance.eventLoopUtilization(this.#utilization, before).utilization;
  }

  measureBytes(): number {
    return getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')?.space_size ?? 0;
  }

  collect(): void {
    if (this.#collect === undefined) {
      // The flag affects only new contexts, so the process gets no global `gc`.
      setFlagsFromString('--expose-gc');
      this.#collect = runInNewContext('gc') as Collect;
    }
    this.#collect({ type: 'minor' });
  }
}
