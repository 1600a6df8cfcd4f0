import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { MEBIBYTE } from '@reeve/base';
import { setInterval } from '@reeve/base/timers';

const CHECK_MS = 1_000;
/** The growth of a large heap between full collections. By default V8 allows 300 %. */
const LARGE_HEAP_PERCENT = 20;
/** With the limit of a large heap, a small one would be collected several times a second under load. */
const SMALL_HEAP_PERCENT = 100;
const SMALL_HEAP_BYTES_MAX = 96 * MEBIBYTE;

/** V8's heap. */
export interface Heap {
  measureBytes(): number;
  setFlags(flags: string): void;
}

const V8_HEAP: Heap = { measureBytes: () => getHeapStatistics().used_heap_size, setFlags: setFlagsFromString };

/**
 * Limits the garbage in a heap whose size follows the backlog (ADR 88). Call it after start-up, because a changed flag
 * invalidates V8's code caches.
 *
 * @returns a function that stops the checks
 */
export function limitHeapGrowth(heap: Heap = V8_HEAP): () => void {
  let current: number | undefined;
  const check = () => {
    const percent = heap.measureBytes() > SMALL_HEAP_BYTES_MAX ? LARGE_HEAP_PERCENT : SMALL_HEAP_PERCENT;
    if (percent !== current) heap.setFlags(`--heap-growing-percent=${percent}`);
    current = percent;
  };
  check();
  const timer = setInterval(check, CHECK_MS);
  timer.unref();
  return () => clearInterval(timer);
}
