export interface Histogram {
    first: number;
    counts: number[];
}
export declare function createHistogram(): Histogram;
export declare function recordDuration(histogram: Histogram, ms: number): void;
export declare function mergeHistogram(target: Histogram, { first, counts }: Readonly<Histogram>): void;
export declare function estimateQuantile({ first, counts }: Readonly<Histogram>, quantile: number): number | undefined;
