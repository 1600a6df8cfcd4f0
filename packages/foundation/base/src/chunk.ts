import { invariant } from './assert.ts';

/** Splits `items` into consecutive arrays of `size` items; the last one may be shorter. */
export function chunk<T>(items: readonly T[], size: number): T[][] {
  invariant(size >= 1, 'a chunk holds at least one item');
  const chunks: T[][] = [];
  for (let start = 0; start < items.length; start += size) chunks.push(items.slice(start, start + size));
  return chunks;
}

export interface ChunkLimits<T> {
  readonly measure: (item: T) => number;
  readonly bytesMax: number;
  readonly countMax?: number;
}

/** Lazily splits `items` into consecutive arrays within the limits. An item that exceeds `bytesMax` is alone in its array. */
export function* chunkBySize<T>(items: Iterable<T>, { measure, bytesMax, countMax }: ChunkLimits<T>): Generator<T[]> {
  let some: T[] = [];
  let bytes = 0;
  for (const item of items) {
    const size = measure(item);
    if (some.length > 0 && (some.length === countMax || bytes + size > bytesMax)) {
      yield some;
      some = [];
      bytes = 0;
    }
    some.push(item);
    bytes += size;
  }
  if (some.length > 0) yield some;
}
