import { type Aggregate, type AggregateKey, createTotals, mergeTotals, type Totals } from './aggregate.ts';
import { estimateQuantile, type Histogram } from './histogram.ts';

/** Consecutive intervals of equal length. The last one contains the present. */
export interface Intervals {
  /** The start of the first interval, in milliseconds since the epoch. A multiple of `stepMs`. */
  readonly from: number;
  readonly stepMs: number;
  readonly length: number;
}

/** Durations in milliseconds. */
export interface Percentiles {
  readonly p50: number;
  readonly p95: number;
  readonly p99: number;
}

/** Counts and percentiles of a set of events. Percentiles are absent when no task started or finished. */
export interface Summary extends Readonly<Pick<Totals, 'submitted' | 'succeeded' | 'failed' | 'cancelled'>> {
  readonly waitMs?: Percentiles;
  readonly runMs?: Percentiles;
}

export interface TimeSeries {
  /** One for each interval, oldest first. `backlog` is the number of ready tasks at its end. */
  readonly points: readonly (Summary & { readonly at: number; readonly backlog: number })[];
  readonly total: Summary;
  /** The totals by queue or handler, busiest first. Commands have no handler. */
  readonly groups: readonly (Summary & Partial<AggregateKey>)[];
}

export interface SeriesRequest {
  readonly intervals: Intervals;
  readonly queue?: readonly string[] | undefined;
  readonly handler?: readonly string[] | undefined;
  readonly by?: keyof AggregateKey | undefined;
  /** For each interval, the tasks that were ready at its end and are still unfinished. Aggregates do not count them. */
  readonly unfinished: readonly number[];
}

const MINUTE_MS = 60_000;
const STEP_MINUTES = [1, 2, 5, 15, 30, 60, 120, 360, 720, 1_440, 4_320, 10_080];
const POINTS_MAX = 120;
const GROUPS_MAX = 1_000;

/** Divides the time range that ends now into about 120 intervals at most. */
export function chooseIntervals(rangeMs: number, now: number): Intervals {
  const stepMs = (STEP_MINUTES.find((step) => rangeMs <= step * MINUTE_MS * POINTS_MAX) ?? 43_200) * MINUTE_MS;
  const from = Math.floor((now - rangeMs) / stepMs) * stepMs;
  return { from, stepMs, length: Math.floor((now - from) / stepMs) + 1 };
}

/** Returns the index of the nearest interval, so that an event from a clock that runs ahead belongs to the present. */
export function findInterval({ from, stepMs, length }: Intervals, time: number): number {
  const index = Math.floor((time - from) / stepMs);
  return index < 0 ? 0 : index < length ? index : length - 1;
}

/** Builds the series of a chart. The aggregates may have any length that divides the step, and come in any order. */
export function buildTimeSeries(aggregates: Iterable<Readonly<Aggregate>>, request: SeriesRequest): TimeSeries {
  const { intervals, by, unfinished } = request;
  const { from, stepMs, length } = intervals;
  const [queues, handlers] = [request.queue, request.handler].map((names) => names && new Set<unknown>(names));
  const steps = Array.from({ length }, createTotals);
  const groups = new Map<string | undefined, Totals>();
  for (const aggregate of aggregates) {
    if (aggregate.at < from || queues?.has(aggregate.queue) === false || handlers?.has(aggregate.handler) === false)
      continue;
    mergeTotals(steps[findInterval(intervals, aggregate.at)] as Totals, aggregate);
    if (by === undefined) continue;
    const group = groups.get(aggregate[by]) ?? createTotals();
    groups.set(aggregate[by], group);
    mergeTotals(group, aggregate);
  }
  const total = createTotals();
  for (const step of steps) mergeTotals(total, step);
  // A finished run was in the backlog at a given time if it was dequeued later but did not become due later.
  let backlog = total.dequeued - total.due;
  const points = steps.map((step, at) => {
    backlog += step.due - step.dequeued;
    return { at: from + at * stepMs, ...summarize(step), backlog: Math.max(0, backlog + (unfinished[at] ?? 0)) };
  });
  const busiest = [...groups].sort(([, a], [, b]) => countEvents(b) - countEvents(a)).slice(0, GROUPS_MAX);
  return {
    points,
    total: summarize(total),
    groups: busiest.map(([name, totals]) => ({
      ...(by && name !== undefined && { [by]: name }),
      ...summarize(totals),
    })),
  };
}

function countEvents({ submitted, succeeded, failed, cancelled }: Totals): number {
  return submitted + succeeded + failed + cancelled;
}

function summarize({ submitted, succeeded, failed, cancelled, wait, run }: Totals): Summary {
  const [waitMs, runMs] = [toPercentiles(wait), toPercentiles(run)];
  return { submitted, succeeded, failed, cancelled, ...(waitMs && { waitMs }), ...(runMs && { runMs }) };
}

function toPercentiles(histogram: Histogram): Percentiles | undefined {
  if (histogram.counts.length === 0) return undefined;
  const estimate = (quantile: number) => Math.round(estimateQuantile(histogram, quantile) ?? 0);
  return { p50: estimate(0.5), p95: estimate(0.95), p99: estimate(0.99) };
}
