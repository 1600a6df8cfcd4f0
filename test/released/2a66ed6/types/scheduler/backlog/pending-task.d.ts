import { type Assignment, type RetryRecord, type TaskId, type TaskRequirements, type TaskSpec } from '../../tasks/index.ts';
import type { Tenant } from '../fairness/pool.ts';
import type { WorkerLoad } from '../placement/worker-load.ts';
export type Stage = "unread" | "reading" | "delayed" | "suspended" | "ready" | "parked" | "locked" | "reserved" | "away";
interface Line {
    readonly gate: object;
    readonly key: string;
    isBehindReleased(task: PendingTask): boolean;
}
interface Submission {
    readonly zxid: number;
    readonly position: number;
}
export interface StoredSpec {
    readonly value: TaskSpec;
    readonly czxid: number;
    readonly isDue?: boolean | undefined;
    readonly requirements?: TaskRequirements;
}
export declare class PendingTask {
    #private;
    readonly taskId: TaskId;
    stage: Stage;
    requirements: TaskRequirements | undefined;
    tenant: Tenant | undefined;
    arrivedAs: number;
    priority: number;
    constructor(taskId: TaskId);
    get time(): number;
    learnSpec({ value: spec, czxid, isDue }: StoredSpec, requirements: TaskRequirements): void;
    replace(earlier: PendingTask): void;
    get isUnreadArrival(): boolean;
    get isInherited(): boolean;
    inheritRetry(): void;
    get notBefore(): number;
    set notBefore(time: number);
    get keys(): readonly string[];
    get keptKeys(): readonly string[];
    get isCleaningUp(): boolean;
    get cost(): TaskSpec["cost"];
    get submission(): Submission;
    get unstarted(): string | undefined;
    set unstarted(hash: string | undefined);
    get follows(): TaskId | undefined;
    get queuedAt(): number;
    get setbacks(): number;
    get blockedBy(): string | undefined;
    addSetback(by: string): void;
    clearSetbacks(): void;
    get line(): Line | undefined;
    set line(line: Line | undefined);
    get spec(): "current" | "outdated";
    set spec(state: "current" | "outdated");
    get reservedFor(): WorkerLoad | undefined;
    set reservedFor(load: WorkerLoad | undefined);
    get slotSince(): number | undefined;
    set slotSince(time: number | undefined);
    get isParent(): boolean;
    markParent(): void;
    unreserve(): void;
    get attempts(): number;
    get retryUnread(): boolean;
    get isUntried(): boolean;
    retryWritten(): void;
    beginReading(): void;
    learnRetry(record: RetryRecord | undefined): void;
    get assignment(): Assignment;
}
export declare function goesFirst(a: PendingTask, b: PendingTask): boolean;
export declare function isOlder(a: PendingTask, b: PendingTask): boolean;
export {};
