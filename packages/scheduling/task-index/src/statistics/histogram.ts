/**
 * A mergeable histogram of durations. Bucket 0 counts durations under 1 ms, and bucket n those from 2^((n-1)/8) ms up
 * to 2^(n/8) ms, so a percentile is within 9 % of the exact value. The boundaries are a stored format.
 */
export interface Histogram {
  /** The bucket of `counts[0]`. */
  first: number;
  counts: number[];
}

const BUCKETS_PER_DOUBLING = 8;
/** The last bucket starts at about 500 days. */
const BUCKET_MAX = 35 * BUCKETS_PER_DOUBLING + 4;

export function createHistogram(): Histogram {
  return { first: 0, counts: [] };
}

export function recordDuration(histogram: Histogram, ms: number): void {
  const bucket = ms < 1 ? 0 : Math.min(BUCKET_MAX, Math.floor(Math.log2(ms) * BUCKETS_PER_DOUBLING) + 1);
  widen(histogram, bucket, bucket);
  const at = bucket - histogram.first;
  histogram.counts[at] = (histogram.counts[at] as number) + 1;
}

/** Adds the counts of `source` to `target`. */
export function mergeHistogram(target: Histogram, { first, counts }: Readonly<Histogram>): void {
  if (counts.length === 0) return;
  widen(target, first, first + counts.length - 1);
  const [sums, offset] = [target.counts, first - target.first];
  for (let at = 0; at < counts.length; at += 1)
    sums[at + offset] = (sums[at + offset] as number) + (counts[at] as number);
}

/** Estimates a quantile, such as 0.95, in milliseconds. Returns `undefined` for an empty histogram. */
export function estimateQuantile({ first, counts }: Readonly<Histogram>, quantile: number): number | undefined {
  const rank = Math.ceil(quantile * counts.reduce((sum, count) => sum + count, 0));
  let below = 0;
  for (const [at, count] of counts.entries()) {
    if (count > 0 && below + count >= rank) {
      // Assumes that the durations are spread evenly within their bucket.
      const position = first + at - 1 + (rank - below - 0.5) / count;
      return first + at === 0 ? 0 : 2 ** (position / BUCKETS_PER_DOUBLING);
    }
    below += count;
  }
  return undefined;
}

/** Makes the histogram cover the buckets from `lowest` to `highest`. */
function widen(histogram: Histogram, lowest: number, highest: number): void {
  const { first, counts } = histogram;
  if (counts.length > 0 && lowest >= first && highest < first + counts.length) return;
  const from = counts.length === 0 ? lowest : Math.min(first, lowest);
  const to = counts.length === 0 ? highest : Math.max(first + counts.length - 1, highest);
  const wider = new Array<number>(to - from + 1).fill(0);
  for (const [at, count] of counts.entries()) wider[first - from + at] = count;
  histogram.first = from;
  histogram.counts = wider;
}
