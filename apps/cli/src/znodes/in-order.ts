/** Maximum number of concurrent requests. */
const BATCH_SIZE = 64;

/** Maps items concurrently in bounded batches, and yields the results in order. */
export async function* inOrder<T, R>(items: readonly T[], work: (item: T) => Promise<R>): AsyncGenerator<R> {
  for (let at = 0; at < items.length; at += BATCH_SIZE) {
    yield* await Promise.all(items.slice(at, at + BATCH_SIZE).map(work));
  }
}
