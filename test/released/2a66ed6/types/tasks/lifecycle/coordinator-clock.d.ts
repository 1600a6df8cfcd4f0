import type { Clock } from '../../base/index.ts';
export interface ClockReading {
    readonly theirMs: number;
    readonly ownMs: number;
}
export declare function coordinatorClock({ theirMs, ownMs }: ClockReading, own: Clock): Clock;
