export interface FanOutOptions<Item, Result> {
  /** Maximum number of items that run concurrently. */
  readonly parallel: number;
  /** A lane stops at the first item that may not start. */
  readonly mayStart: (item: Item) => boolean | Promise<boolean>;
  readonly run: (item: Item) => Promise<Result>;
}

/** Runs the items in order, in parallel lanes. The results are in item order, without those that never started. */
export async function fanOut<Item, Result extends object>(
  items: readonly Item[],
  { parallel, mayStart, run }: FanOutOptions<Item, Result>,
): Promise<readonly Result[]> {
  const results = Array.from(items, (): Result | undefined => undefined);
  const queue = items.entries();
  const lane = async () => {
    for (const [position, item] of queue) {
      if (!(await mayStart(item))) return;
      results[position] = await run(item);
    }
  };
  await Promise.all(Array.from({ length: Math.min(parallel, items.length) }, lane));
  return results.filter((result) => result !== undefined);
}
