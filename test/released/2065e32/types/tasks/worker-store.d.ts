import type { Coordination, RequestOptions, Znode } from '../client/index.ts';
import { Layout } from './layout.ts';
import { type Reading } from './reading.ts';
import type { Ending } from './retry.ts';
import { type Assignment, type CheckpointRecord, type PastAttempt, type ProgressRecord, type TaskId, type TaskSpec, type WorkerRecord } from './task.ts';
export interface AssignedTask {
    readonly taskId: TaskId;
    readonly assignment: Reading<Assignment>;
    readonly spec: Reading<TaskSpec>;
    readonly checkpoint?: CheckpointRecord;
    readonly history?: readonly PastAttempt[];
    readonly batch?: string;
    readonly attempt?: "over";
}
export interface HeldTask {
    readonly taskId: TaskId;
    readonly batch?: string | undefined;
}
export interface AssignedNames {
    readonly taskIds: readonly TaskId[];
    readonly batches: readonly string[];
}
export type EndingResult = "written" | "taken";
export declare class WorkerStore {
    #private;
    readonly workerId: string;
    constructor(client: Coordination, workerId: string, layout?: Layout);
    get assignmentsPath(): string;
    get batchesPath(): string;
    register(record: WorkerRecord, options?: RequestOptions): Promise<void>;
    announcedAt(options?: RequestOptions): Promise<number | undefined>;
    announceStart(taskId: TaskId, options?: RequestOptions): Promise<"announced" | "withheld">;
    update(record: WorkerRecord, options?: RequestOptions): Promise<void>;
    assigned(options?: RequestOptions): Promise<readonly TaskId[]>;
    assignedNames(options?: RequestOptions): Promise<AssignedNames>;
    readBatch(batch: string, options?: RequestOptions): Promise<readonly AssignedTask[]>;
    read(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly AssignedTask[]>;
    carried(taskId: TaskId, content: Znode): AssignedTask | undefined;
    save({ taskId, batch }: HeldTask, record: CheckpointRecord, options?: RequestOptions): Promise<"saved" | "taken">;
    tellProgress(record: ProgressRecord, options?: RequestOptions): Promise<void>;
    readAssignments(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly Reading<Assignment>[]>;
    finish(endings: readonly Ending[], options?: RequestOptions): Promise<readonly EndingResult[]>;
    handBack(taskIds: readonly TaskId[], options?: RequestOptions): Promise<void>;
    unregister(options?: RequestOptions): Promise<void>;
}
