import { type SignalAuditInbox } from '../durable/signal-audit.ts';
import type { TaskId } from './task.ts';
export declare const BUCKETS = 256;
export declare const buckets: readonly string[];
export declare function bucketOf(taskId: TaskId): string;
export declare function bucketIndexOf(taskId: TaskId): number;
export type PathKind = {
    readonly kind: "task" | "status" | "retry" | "cancel" | "checkpoint";
    readonly taskId: TaskId;
} | {
    readonly kind: "worker" | "assignments" | "progress";
    readonly workerId: string;
} | {
    readonly kind: "assignment";
    readonly workerId: string;
    readonly taskId: TaskId;
};
export interface JournalPath {
    readonly kind: "steps" | "signals" | "streams";
    readonly taskId: TaskId;
    readonly child: string | undefined;
}
export declare const JOURNAL_FOLDERS: readonly [
    "steps",
    "signals",
    "streams"
];
export declare const BUCKET_FOLDERS: readonly [
    "tasks",
    "statuses",
    "retries",
    "cancels",
    "checkpoints"
];
export declare class Layout {
    readonly root: string;
    readonly masters: string;
    readonly primary: string;
    readonly workers: string;
    readonly tasks: string;
    readonly assignments: string;
    readonly batches: string;
    readonly statuses: string;
    readonly retries: string;
    readonly cancels: string;
    readonly checkpoints: string;
    readonly steps: string;
    readonly signals: string;
    readonly streams: string;
    readonly signalAudit: string;
    readonly progress: string;
    readonly uniques: string;
    readonly notices: string;
    readonly holds: string;
    readonly throttles: string;
    readonly full: string;
    readonly fullQueues: string;
    readonly counts: string;
    readonly restored: string;
    readonly blobs: string;
    constructor(root?: string);
    task(taskId: TaskId): string;
    status(taskId: TaskId): string;
    retry(taskId: TaskId): string;
    cancel(taskId: TaskId): string;
    checkpoint(taskId: TaskId): string;
    stepsOf(taskId: TaskId): string;
    signalsOf(taskId: TaskId): string;
    streamsOf(taskId: TaskId): string;
    published(taskId: TaskId): string;
    incomplete(taskId: TaskId): string;
    blockedBy(taskId: TaskId): string;
    signalAuditInbox(inbox: SignalAuditInbox): string;
    get signalAuditFolders(): readonly string[];
    progressOf(workerId: string): string;
    undone(hash: string, version: number): string;
    unique(hash: string): string;
    notice(taskId: TaskId): string;
    unstarted(hash: string, taskId: TaskId): string;
    worker(workerId: string): string;
    assignmentsOf(workerId: string): string;
    assignment(workerId: string, taskId: TaskId): string;
    batchesOf(workerId: string): string;
    batch(workerId: string, name: string): string;
    ownerOfBatch(path: string): string | undefined;
    locateJournal(path: string): JournalPath | undefined;
    locate(path: string): PathKind | undefined;
}
