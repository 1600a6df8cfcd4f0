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
  let hasFailed = false;
  const runner = async () => {
    try {
      for (let next = left.next(); !hasFailed && next.done !== true; next = left.next()) await work(next.value);
    } catch (error) {
      hasFailed = true;
      throw error;
    }
  };
  await Promise.all(Array.from({ length: inFlightMax }, runner));
}
