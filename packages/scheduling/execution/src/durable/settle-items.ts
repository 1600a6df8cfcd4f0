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
      // Promise.resolve() would wrap the promises of the context, which belong to a subclass.
      (item instanceof Promise ? item : Promise.resolve(item)).then(
        (value) => settle(at, { status: 'fulfilled', value }),
        (reason) => settle(at, { status: 'rejected', reason }),
      );
    }
  });
}
