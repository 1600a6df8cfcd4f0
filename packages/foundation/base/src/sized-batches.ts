/** The size of the first batch, and the most by which a batch grows. */
const GROWTH = 4;
const COUNT_MAX = 64;
const BYTES_MAX = 512 * 1024;

/** How to read one item, and how many bytes a result took to read. */
export interface SizedRead<T, R> {
  readonly read: (item: T) => Promise<R>;
  readonly measure: (result: R) => number;
}

/**
 * Reads items of unknown size in concurrent batches, and yields the results in order. A batch has about 512 KiB if its items
 * are as large as the largest of the previous one.
 */
export async function* readInSizedBatches<T, R>(
  items: readonly T[],
  { read, measure }: SizedRead<T, R>,
): AsyncGenerator<R> {
  for (let start = 0, count = GROWTH; start < items.length; ) {
    const results = await Promise.all(items.slice(start, start + count).map((item) => read(item)));
    start += count;
    const largest = Math.max(1, ...results.map((result) => measure(result)));
    count = Math.min(COUNT_MAX, GROWTH * count, Math.ceil(BYTES_MAX / largest));
    yield* results;
  }
}
