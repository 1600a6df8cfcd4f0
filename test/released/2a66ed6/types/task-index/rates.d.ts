export type RateOf = "submitted" | "succeeded" | "failed";
export declare class Rates {
    #private;
    note(queue: string, what: RateOf, at: number): void;
    perSecond(what: RateOf, now: number, queue?: string): number;
    perMinute(what: RateOf, now: number, queue?: string): readonly number[];
}
