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
export declare class DormantSchedules {
    #private;
    addUnlessDue(name: string, found: FoundSchedule, now: number): boolean;
    delete(name: string): void;
    get dueAt(): number | undefined;
    takeDue(now: number, countMax: number): readonly Sleeping[];
}
export {};
