import { type CountedState, type TaskId } from '../../tasks/index.ts';
import type { PendingTask } from '../backlog/pending-task.ts';
export type Phase = "absent" | "waiting" | "assigned" | "finished";
declare const BITS: {
    readonly hasSpec: 1;
    readonly finished: 2;
    readonly retried: 4;
    readonly cancelRequested: 8;
    readonly hasCheckpoint: 16;
    readonly hasJournal: 32;
    readonly hasSignals: 64;
    readonly isForced: 128;
    readonly hasStreams: 256;
};
export type Flag = keyof typeof BITS;
export interface Counter {
    readonly queue: string;
    readonly state: CountedState | "unread" | "unreadable";
    tasks: number;
}
export declare class TaskView {
    #private;
    readonly taskId: TaskId;
    workerId: string | undefined;
    pending: PendingTask | undefined;
    counter: Counter | undefined;
    finishes: number;
    constructor(taskId: TaskId);
    get hasSpec(): boolean;
    get finished(): boolean;
    get retried(): boolean;
    get cancelRequested(): boolean;
    get hasCheckpoint(): boolean;
    get hasJournal(): boolean;
    get hasSignals(): boolean;
    get hasStreams(): boolean;
    get isForced(): boolean;
    setFlag(flag: Flag, now: "there" | "gone"): void;
    get phase(): Phase;
    get isEmpty(): boolean;
}
export declare function needsCleanUp({ retried, hasJournal, isForced, pending }: TaskView): boolean;
export declare function isCancelled(view: TaskView): boolean;
export declare function awaitsCancellation({ cancelRequested, pending }: TaskView): boolean;
export declare function hasOrphanedJournal({ hasSpec, finished, hasJournal, hasSignals, hasStreams }: TaskView): boolean;
export declare function isUnfinished(view: TaskView | undefined): boolean;
export {};
