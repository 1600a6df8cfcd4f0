import { eachLimited } from '@reeve/base';

/** Maps items with limited concurrency. Half of the calls work from the start of the list, and half from its end. */
export async function mapFromBothEnds<T, R>(
  items: readonly T[],
  inFlightMax: number,
  map: (item: T) => Promise<R>,
): Promise<readonly R[]> {
  const results = new Array<R>(items.length);
  let [first, last] = [0, items.length - 1];
  function* fromStart() {
    while (first <= last) yield first++;
  }
  function* fromEnd() {
    while (first <= last) yield last--;
  }
  const run = async (at: number) => {
    results[at] = await map(items[at] as T);
  };
  await Promise.all([fromStart(), fromEnd()].map((indexes) => eachLimited(indexes, inFlightMax / 2, run)));
  return results;
}
