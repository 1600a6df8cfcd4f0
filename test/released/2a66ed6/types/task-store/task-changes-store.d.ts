import type { Coordination } from '../client/index.ts';
import { type Cancellation, type Canceller, type Layout, type Retried, type TaskId } from '../tasks/index.ts';
import { type GuardedOptions } from './run-guard.ts';
export type ChangedTasks = readonly TaskId[];
interface OpenRunOptions extends GuardedOptions {
    readonly queuedUntil?: number | undefined;
}
interface CancelRequestOptions extends OpenRunOptions, Omit<Cancellation, "source"> {
    readonly canceller?: Canceller;
}
interface FinishedRunOptions extends GuardedOptions {
    readonly finishedUntil?: number | undefined;
}
export interface RedriveOptions extends FinishedRunOptions {
    readonly run?: number | undefined;
    readonly retried?: Retried | undefined;
    readonly fresh?: boolean;
}
interface RemoveOptions extends FinishedRunOptions {
    readonly isRerun?: boolean;
}
export declare class TaskChangesStore {
    #private;
    constructor(client: Coordination, layout: Layout);
    cancel(taskIds: readonly TaskId[], { by, reason, force, cascade, canceller, queuedUntil, ...options }?: CancelRequestOptions): Promise<ChangedTasks>;
    redrive(taskId: TaskId, { retried, fresh, ...options }?: RedriveOptions): Promise<void>;
    checkRedrive(taskId: TaskId, { retried, ...options }: RedriveOptions): Promise<void>;
    move(taskIds: readonly TaskId[], queue: string, { queuedUntil, ...options }?: OpenRunOptions): Promise<ChangedTasks>;
    start(taskIds: readonly TaskId[], options?: GuardedOptions): Promise<ChangedTasks>;
    findNeeded(taskIds: readonly TaskId[], options: GuardedOptions): Promise<readonly TaskId[]>;
    remove(taskIds: readonly TaskId[], options?: RemoveOptions): Promise<ChangedTasks>;
}
export {};
