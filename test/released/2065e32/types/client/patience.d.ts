import { type SleepOptions } from '../base/timers.ts';
export declare function waitPatiently(ms: number, giveUp: () => void, { ref }?: Pick<SleepOptions, "ref">): () => void;
export declare class Punctuality {
    #private;
    begin(now: number, everyMs: number): void;
    isExcused(now: number, everyMs: number): boolean;
}
