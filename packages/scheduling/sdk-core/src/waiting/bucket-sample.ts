/** The task counts of a bucket. */
export interface BucketSize {
  readonly name: string;
  readonly asked: number;
  readonly finished: number;
}

/** A sample of buckets. Task ids are spread evenly, so it represents all of them. */
export interface BucketSample {
  readonly names: ReadonlySet<string>;
  /** The factor for extrapolating counts. 1 if no bucket was left out. */
  readonly factor: number;
}

/** What to count in a bucket, and the fraction of the read budget that this takes. */
export interface Sampling {
  readonly count: (size: BucketSize) => number;
  readonly cost: (size: BucketSize) => number;
}

/** The approximate budget of unfinished tasks to read, and likewise of finished ones. */
const SAMPLED_MAX = 10_000;
/** The approximate budget of names to list when finding unfinished tasks. */
const NAMES_MAX = 200_000;

/** Samples waiting and running tasks. */
export const UNFINISHED: Sampling = {
  count: ({ asked, finished }) => asked - finished,
  cost: ({ asked, finished }) => Math.max((asked - finished) / SAMPLED_MAX, (asked + finished) / NAMES_MAX),
};
/** Samples finished tasks. */
export const FINISHED: Sampling = {
  count: ({ finished }) => finished,
  cost: ({ finished }) => finished / SAMPLED_MAX,
};

/** Picks the first non-empty buckets that fit the budget, and at least one. */
export function sampleBuckets(sizes: readonly BucketSize[], { count, cost }: Sampling): BucketSample {
  const names = new Set<string>();
  let [all, seen, spent] = [0, 0, 0];
  for (const size of sizes) {
    const counted = count(size);
    if (counted <= 0) continue;
    all += counted;
    spent += cost(size);
    if (spent > 1 && names.size > 0) continue;
    names.add(size.name);
    seen += counted;
  }
  return { names, factor: seen === 0 ? 1 : all / seen };
}
