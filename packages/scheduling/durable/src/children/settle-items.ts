/** Like `Promise.allSettled`, with one promise for each item. Rejects at once if `check` throws for a value. */
export function settleItems(
  items: readonly unknown[],
  check: (value: unknown) => void,
): Promise<readonly PromiseSettledResult<unknown>[]> {
  return new Promise((resolve, reject) => {
    const results = new Array<PromiseSettledResult<unknown>>(items.length);
    let open = items.length;
    const settle = (at: number, result: PromiseSettledResult<unknown>) => {
      try {
        if (result.status === 'fulfilled') check(result.value);
        results[at] = result;
        open -= 1;
        if (open === 0) resolve(results);
      } catch (error) {
        reject(error);
      }
    };
    if (open === 0) resolve(results);
    for (const [at, item] of items.entries()) {
      // The `then` of a call's promise would create a larger one, and there may be tens of thousands.
      Promise.prototype.then.call(
        item instanceof Promise ? item : Promise.resolve(item),
        (value) => settle(at, { status: 'fulfilled', value }),
        (reason) => settle(at, { status: 'rejected', reason }),
      );
    }
  });
}
