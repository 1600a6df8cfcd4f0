/** How the items of a step went. */
export interface ItemsDone<Failure> {
  /** In the order of the items; `undefined` where there is none. */
  readonly results: readonly unknown[];
  readonly failures: readonly Failure[];
  readonly done: number;
}

/** What came of one of them. */
export type ItemEnd<Failure> =
  | { readonly kind: 'succeeded'; readonly result?: unknown }
  | { readonly kind: 'failed'; readonly failure: Failure };

/** How the items of a step are done. */
export interface ItemsPlan<Failure> {
  readonly count: number;
  /** So many at the same time. */
  readonly parallel: number;
  /** Whether an item may begin. Whoever has met one that may not begins no other. */
  readonly mayBegin: (at: number) => boolean | Promise<boolean>;
  readonly run: (at: number) => Promise<ItemEnd<Failure>>;
  readonly onDone: (done: number, failures: readonly Failure[]) => void;
}

/** Does something for each item, in their order, several at the same time. Resolves when nothing of it runs. */
export async function eachItem<Failure>(plan: ItemsPlan<Failure>): Promise<ItemsDone<Failure>> {
  const results: unknown[] = Array.from({ length: plan.count }, () => undefined);
  const failures: Failure[] = [];
  let begun = 0;
  let done = 0;
  const lane = async () => {
    while (begun < plan.count) {
      const at = begun;
      begun += 1;
      if (!(await plan.mayBegin(at))) return;
      const end = await plan.run(at);
      if (end.kind === 'failed') failures.push(end.failure);
      else results[at] = end.result;
      done += 1;
      plan.onDone(done, failures);
    }
  };
  await Promise.all(Array.from({ length: Math.min(plan.parallel, plan.count) }, lane));
  return { results, failures, done };
}
