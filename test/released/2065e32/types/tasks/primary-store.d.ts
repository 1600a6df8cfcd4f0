import type { Coordination, RequestOptions } from '../client/index.ts';
import { type Batch, type Refusal } from './batch.ts';
import type { BroughtSpecs } from './brought-specs.ts';
import { type OwnedEnding } from './ending-store.ts';
import type { Layout } from './layout.ts';
import type { PendingTask } from './pending-task.ts';
import type { Decision } from './placement.ts';
import { type Reading } from './reading.ts';
import type { TaskReading } from './scheduler-state.ts';
import type { Assignment, Cancellation, CancellationWish, PastAttempt, PrimaryRecord, TaskId, TaskStatus, WorkerRecord } from './task.ts';
import type { TaskView } from './task-view.ts';
export interface TakeOver {
    readonly layout: Layout;
    readonly record: PrimaryRecord;
    readonly candidatePath: string;
}
export interface AssignmentKey {
    readonly taskId: TaskId;
    readonly workerId: string;
}
export interface WaitingEnd {
    readonly taskId: TaskId;
    readonly status: TaskStatus;
    readonly wish: "there" | "none";
}
type Refusals = readonly (Refusal | undefined)[];
export declare class PrimaryStore {
    #private;
    readonly epoch: number;
    readonly since: number;
    private constructor();
    static takeOver(client: Coordination, { layout, record, candidatePath }: TakeOver): Promise<PrimaryStore>;
    assign(decisions: readonly Decision[], options?: RequestOptions & {
        readonly specs?: BroughtSpecs;
    }): Promise<Refusals>;
    end(endings: readonly OwnedEnding[], options?: RequestOptions): Promise<Refusals>;
    takeBack(keys: readonly AssignmentKey[], options?: RequestOptions): Promise<void>;
    endWaiting(tasks: readonly WaitingEnd[], options?: RequestOptions): Promise<Refusals>;
    relayCancels(keys: readonly AssignmentKey[], options?: RequestOptions): Promise<void>;
    tidy(views: readonly TaskView[], options?: RequestOptions): Promise<void>;
    sweep(views: readonly TaskView[], options?: RequestOptions): Promise<Refusals>;
    removeFolders(workerIds: readonly string[], options?: RequestOptions): Promise<void>;
    readTasks(tasks: readonly PendingTask[], options?: RequestOptions): Promise<readonly TaskReading[]>;
    readWorkers(workerIds: readonly string[], options?: RequestOptions): Promise<readonly Reading<WorkerRecord>[]>;
    readAssignments(keys: readonly AssignmentKey[], options?: RequestOptions): Promise<readonly Reading<Assignment>[]>;
    readHistories(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly (readonly PastAttempt[] | undefined)[]>;
    readCancellations(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly (CancellationWish | undefined)[]>;
    readStatuses(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly Reading<TaskStatus>[]>;
    readSizes(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly number[]>;
    write<T>(batch: Omit<Batch<T>, "prefix">, options?: RequestOptions): Promise<Refusals>;
}
export declare function toldBy(cancellation: Cancellation | undefined): {
    readonly cancellation?: Cancellation;
};
export {};
