/**
 * Visits the nodes of a tree with a concurrency of `inFlightMax`. It goes depth-first, which keeps the queue short.
 * Rejects with the first failure. Visits in flight then continue, but no more are started.
 *
 * @param visit returns the children to visit
 */
export function walkLimited<T>(
  roots: readonly T[],
  inFlightMax: number,
  visit: (node: T) => Promise<readonly T[]>,
): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const waiting = roots.toReversed();
  let inFlight = 0;
  let hasFailed = false;
  const run = async (node: T) => {
    inFlight += 1;
    try {
      for (const child of await visit(node)) waiting.push(child);
    } catch (error) {
      hasFailed = true;
      reject(error);
    }
    inFlight -= 1;
    startVisits();
  };
  const startVisits = () => {
    while (!hasFailed && inFlight < inFlightMax && waiting.length > 0) void run(waiting.pop() as T);
    if (inFlight === 0) resolve();
  };
  startVisits();
  return promise;
}
