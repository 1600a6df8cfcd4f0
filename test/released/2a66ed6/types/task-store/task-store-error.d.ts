import { CodedError } from '../base/index.ts';
import { type NamespaceBounds, type TaskId } from '../tasks/index.ts';
export type TaskStoreFacts = {
    readonly code: "not_initialised";
    readonly root: string;
} | {
    readonly code: "not_initialisable";
    readonly path: string;
    readonly reason: string;
} | {
    readonly code: "task_unknown";
    readonly taskId: TaskId;
} | {
    readonly code: "task_not_finished";
    readonly taskId: TaskId;
    readonly parent?: TaskId;
} | {
    readonly code: "retry_in_doubt";
    readonly taskId: TaskId;
} | {
    readonly code: "task_not_resumable";
    readonly taskId: TaskId;
} | {
    readonly code: "task_id_invalid";
    readonly taskId: TaskId;
} | {
    readonly code: "spec_too_large";
    readonly taskId: TaskId;
    readonly bytes: number;
    readonly bytesMax: number;
} | {
    readonly code: "spec_invalid";
    readonly taskId: TaskId;
    readonly reason: string;
} | {
    readonly code: "uniques_missing";
    readonly root: string;
} | {
    readonly code: "notices_missing";
    readonly root: string;
} | {
    readonly code: "key_taken";
    readonly taskId: TaskId;
    readonly key: string;
} | {
    readonly code: "task_contended";
    readonly taskId: TaskId;
} | {
    readonly code: "stream_unreadable";
    readonly taskId: TaskId;
    readonly reason: string;
} | {
    readonly code: "namespace_unknown";
    readonly namespace: string;
    readonly known?: readonly string[];
} | {
    readonly code: "namespace_deleting";
    readonly namespace: string;
} | {
    readonly code: "namespace_full";
    readonly namespace: string;
    readonly bound: keyof NamespaceBounds;
    readonly max: number;
} | {
    readonly code: "deposed";
    readonly epoch: number;
};
export declare class TaskStoreError extends CodedError<TaskStoreFacts> {
    constructor(facts: TaskStoreFacts, options?: ErrorOptions);
}
