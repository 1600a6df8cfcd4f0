import type { RetryRecord, TaskSpec } from './task.ts';
export declare const COUNTED_STATES: readonly [
    "ready",
    "delayed",
    "retrying",
    "sleeping",
    "running",
    "succeeded",
    "failed",
    "cancelled",
    "lost",
    "expired"
];
export type CountedState = (typeof COUNTED_STATES)[number];
export type StateTally = Partial<Record<CountedState, number>>;
export type QueueTallies = Map<string, StateTally>;
export declare const UNKNOWN_QUEUE = "";
export interface CountsRecord {
    readonly epoch: number;
    readonly zxid: number;
    readonly queues?: QueueTallies | undefined;
}
export interface CountedAs {
    readonly state: CountedState;
    readonly until?: number;
}
export declare function classifyWaiting({ spec, retry }: {
    readonly spec?: TaskSpec | undefined;
    readonly retry?: RetryRecord | undefined;
}, now: number): CountedAs;
export declare function addToTallies(tallies: QueueTallies, { queue, state }: {
    readonly queue: string;
    readonly state: CountedState;
}, tasks: number): void;
export declare function encodeCounts({ queues, ...position }: CountsRecord): Buffer;
export declare function decodeCounts(data: Buffer | null): CountsRecord | undefined;
