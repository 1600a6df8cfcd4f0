/** How many tasks a bucket has. */
export interface BucketSize {
  readonly name: string;
  readonly asked: number;
  readonly finished: number;
}

/** Some buckets that stand for all, over which ids spread evenly. */
export interface BucketSample {
  readonly names: ReadonlySet<string>;
  /** By what their numbers are to be multiplied: 1 where nothing was left out. */
  readonly factor: number;
}

/** What is looked for in a bucket, and which share of all that may be spent it takes to look. */
export interface Sampling {
  readonly count: (size: BucketSize) => number;
  readonly cost: (size: BucketSize) => number;
}

/** How many tasks that are unfinished, and how many that are finished, are looked at; about. */
const LOOKED_AT_MAX = 10_000;
/** How many names are listed to find out which tasks are unfinished; about. */
const NAMES_MAX = 200_000;

/** Tasks that wait or run. */
export const UNFINISHED: Sampling = {
  count: ({ asked, finished }) => asked - finished,
  cost: ({ asked, finished }) => Math.max((asked - finished) / LOOKED_AT_MAX, (asked + finished) / NAMES_MAX),
};
/** Finished tasks. */
export const FINISHED: Sampling = {
  count: ({ finished }) => finished,
  cost: ({ finished }) => finished / LOOKED_AT_MAX,
};

/** The first buckets that have any of what is looked for, as many as may be looked at: one at least. */
export function sampleOf(sizes: readonly BucketSize[], { count, cost }: Sampling): BucketSample {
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
