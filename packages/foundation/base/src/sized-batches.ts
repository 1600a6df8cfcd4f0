import { chunk } from './chunk.ts';

/** This many items are read at once whatever their size, which saves a round trip. */
const UNMEASURED_MAX = 4;
const COUNT_MAX = 64;
const BYTES_MAX = 512 * 1024;

/** How to find the size of one item in bytes without reading it, and how to read it. */
export interface SizedRead<T, R> {
  readonly measure: (item: T) => Promise<number>;
  readonly read: (item: T) => Promise<R>;
}

/** Reads items in concurrent batches of at most 512 KiB plus one item, and yields the results in order. */
export async function* readInSizedBatches<T, R>(
  items: readonly T[],
  { measure, read }: SizedRead<T, R>,
): AsyncGenerator<R> {
  for (const some of chunk(items, COUNT_MAX)) {
    const sizes = items.length <= UNMEASURED_MAX ? [] : await Promise.all(some.map((item) => measure(item)));
    for (let start = 0, end = 0; start < some.length; start = end) {
      for (let bytes = 0; end < some.length && bytes < BYTES_MAX; end += 1) bytes += sizes[end] ?? 0;
      yield* await Promise.all(some.slice(start, end).map((item) => read(item)));
    }
  }
}
