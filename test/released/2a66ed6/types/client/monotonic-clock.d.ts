import type { Clock } from '../base/index.ts';
export interface TimeSources {
    awake(): number;
    sinceBoot(): number;
    wall(): number;
}
export declare function suspendAwareClock(sources: TimeSources): Clock;
export declare const monotonicClock: Clock;
