import type { TaskId } from '../../tasks/index.ts';
import type { TaskView } from '../cluster/task-view.ts';
export interface RetainedTask {
    readonly view: TaskView;
    readonly finish: number;
    readonly at: number;
    bytes: number | undefined;
    readonly outcome: "unread" | "failed";
}
export interface RetentionLimits {
    readonly timeMs: number;
    readonly count: number;
    readonly bytes: number;
}
interface Family {
    count: number;
    bytes: number;
    isCounted: boolean;
}
export declare class RetainedTasks {
    #private;
    push(task: RetainedTask): void;
    hasFamily(head: TaskId): boolean;
    resizeFamily(head: TaskId, { count, bytes }: Pick<Family, "count" | "bytes">): void;
    left(): void;
    share({ count, bytes }: RetentionLimits): number;
    learnBytes(task: RetainedTask, bytes: number): void;
    takeOverdue(limits: RetentionLimits, now: number): RetainedTask | undefined;
}
export declare function isCurrent({ view, finish }: RetainedTask): boolean;
export {};
