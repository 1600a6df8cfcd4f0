import { type Aggregate, type AggregateKey, type Totals } from './aggregate.ts';
export interface Intervals {
    readonly from: number;
    readonly stepMs: number;
    readonly length: number;
}
export interface Percentiles {
    readonly p50: number;
    readonly p95: number;
    readonly p99: number;
}
export interface Summary extends Readonly<Pick<Totals, "submitted" | "succeeded" | "failed" | "cancelled">> {
    readonly waitMs?: Percentiles;
    readonly runMs?: Percentiles;
}
export interface TimeSeries {
    readonly points: readonly (Summary & {
        readonly at: number;
        readonly backlog: number;
    })[];
    readonly total: Summary;
    readonly groups: readonly (Summary & Partial<AggregateKey>)[];
}
export interface SeriesRequest {
    readonly intervals: Intervals;
    readonly queue?: readonly string[] | undefined;
    readonly handler?: readonly string[] | undefined;
    readonly by?: keyof AggregateKey | undefined;
    readonly unfinished: readonly number[];
}
export declare function chooseIntervals(rangeMs: number, now: number): Intervals;
export declare function findInterval({ from, stepMs, length }: Intervals, time: number): number;
export declare function buildTimeSeries(aggregates: Iterable<Readonly<Aggregate>>, request: SeriesRequest): TimeSeries;
