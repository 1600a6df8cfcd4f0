import { type SleepOptions } from '../base/timers.ts';
export declare function waitPatiently(ms: number, onTimeout: () => void, { ref }?: Pick<SleepOptions, "ref">): () => void;
export declare class StallDetector {
    #private;
    begin(now: number, everyMs: number): void;
    inGracePeriod(now: number, everyMs: number): boolean;
}
