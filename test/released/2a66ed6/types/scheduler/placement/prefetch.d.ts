export interface PrefetchLimits {
    readonly horizonMs: number;
    readonly tasksMax: number;
}
export declare class PrefetchEstimate {
    #private;
    addEnded(now: number, count: number): void;
    markFull(now: number): void;
    count(now: number, slots: number, { horizonMs, tasksMax }: PrefetchLimits): number;
}
