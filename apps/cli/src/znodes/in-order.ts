import { chunk } from '@reeve/base';

/** Maximum number of concurrent requests. */
const BATCH_SIZE = 64;

/** Maps items concurrently in bounded batches, and yields the results in order. */
export async function* inOrder<T, R>(items: readonly T[], work: (item: T) => Promise<R>): AsyncGenerator<R> {
  for (const batch of chunk(items, BATCH_SIZE)) yield* await Promise.all(batch.map(work));
}
