import type { WatchedEvent } from '../../client/index.ts';
import { type Layout, type PathKind, type TaskId } from '../../tasks/index.ts';
import { type GivenBatch, OpenBatches } from './open-batches.ts';
import { type Phase, TaskView } from './task-view.ts';
import { WorkerView } from './worker-view.ts';
export interface ClusterStateListener {
    taskChanged(view: TaskView, before: Phase): void;
    taskSucceeded?(view: TaskView): void;
    specWritten?(view: TaskView): void;
    retryWritten(view: TaskView): void;
    signalSent?(view: TaskView, name: string): void;
    workerChanged(view: WorkerView, what: "joined" | "written" | "left" | "folder"): void;
    loadChanged?(view: WorkerView): void;
    assignedTwice(view: TaskView, workerId: string): void;
}
export interface JournalFolder {
    readonly kind: "steps" | "signals" | "streams";
    readonly bucket: number;
}
export type Folder = {
    readonly kind: "task" | "status" | "retry" | "cancel" | "checkpoint";
    readonly bucket: number;
} | {
    readonly kind: "worker" | "assignments";
} | {
    readonly kind: "assignment";
    readonly workerId: string;
};
export declare class ClusterState {
    #private;
    readonly batches: OpenBatches;
    listener: ClusterStateListener;
    constructor(layout: Layout);
    ignore(): void;
    give(given: GivenBatch): void;
    forget(batch: GivenBatch): void;
    get workers(): ReadonlyMap<string, WorkerView>;
    task(taskId: TaskId): TaskView | undefined;
    tasks(): Iterable<TaskView>;
    apply({ type, path, zxid }: Pick<WatchedEvent, "type" | "path"> & {
        readonly zxid?: number;
    }, parsed?: PathKind | undefined): void;
    list(folder: Folder | JournalFolder, names: readonly string[]): void;
}
