/**
 * Runs `work` on every element with a concurrency of `inFlightMax`, reading the elements lazily. Rejects with the first
 * failure. Work in flight then continues, but no more is started.
 */
export async function eachLimited<T>(
  elements: Iterable<T>,
  inFlightMax: number,
  work: (element: T) => Promise<void>,
): Promise<void> {
  const left = elements[Symbol.iterator]();
  let isOver = false;
  const runner = async () => {
    try {
      while (!isOver) {
        const next = left.next();
        if (next.done === true) isOver = true;
        else await work(next.value);
      }
    } catch (error) {
      isOver = true;
      throw error;
    }
  };
  const runners: Promise<void>[] = [];
  while (runners.length < inFlightMax && !isOver) runners.push(runner());
  await Promise.all(runners);
}
