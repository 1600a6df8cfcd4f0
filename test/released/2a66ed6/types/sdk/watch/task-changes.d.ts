import type { WatchedEvent } from '../../client/index.ts';
import type { Layout, Progress, TaskId, TaskStatus } from '../../tasks/index.ts';
export type TaskChange = {
    readonly kind: "waiting";
    readonly taskId: TaskId;
    readonly at: number;
    readonly reason: ReasonToWait;
} | {
    readonly kind: "assigned";
    readonly taskId: TaskId;
    readonly at: number;
    readonly workerId: string;
} | {
    readonly kind: "cancel_requested";
    readonly taskId: TaskId;
    readonly at: number;
} | {
    readonly kind: "finished";
    readonly taskId: TaskId;
    readonly at: number;
    readonly status: TaskStatus;
} | ({
    readonly kind: "progress";
    readonly taskId: TaskId;
} & Progress) | {
    readonly kind: "armed";
    readonly at: number;
};
export interface PublishedChange {
    readonly kind: "published";
    readonly taskId: TaskId;
    readonly at: number;
    readonly published: unknown;
}
export type ReasonToWait = "submitted" | "released" | "redriven";
export type RawChange = Exclude<TaskChange, {
    readonly kind: "finished" | "progress" | "armed";
}> | {
    readonly kind: "finished";
    readonly taskId: TaskId;
    readonly at: number;
};
export interface BatchGiven {
    readonly kind: "batch_given";
    readonly path: string;
    readonly workerId: string;
    readonly at: number;
}
export declare class ChangeReader {
    #private;
    constructor(layout: Layout);
    batchGiven({ type, path }: WatchedEvent, at: number): BatchGiven | undefined;
    read(event: WatchedEvent, at: number): RawChange | undefined;
}
