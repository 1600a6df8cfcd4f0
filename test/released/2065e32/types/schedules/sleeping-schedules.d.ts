import type { ReadResult } from '../client/index.ts';
export type FoundSchedule = readonly [
    definition: ReadResult | undefined,
    progress: ReadResult | undefined
];
interface Sleeping {
    readonly name: string;
    readonly found: FoundSchedule;
    readonly at: number;
}
export declare class SleepingSchedules {
    #private;
    keep(name: string, found: FoundSchedule, now: number): boolean;
    forget(name: string): void;
    get dueAt(): number | undefined;
    takeDue(now: number, countMax: number): readonly Sleeping[];
}
export {};
