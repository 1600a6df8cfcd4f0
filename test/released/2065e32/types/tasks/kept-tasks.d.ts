import type { TaskView } from './task-view.ts';
export interface KeptTask {
    readonly view: TaskView;
    readonly at: number;
    bytes: number | undefined;
    readonly outcome: "unread" | "failed";
}
export interface KeepLimits {
    readonly timeMs: number;
    readonly count: number;
    readonly bytes: number;
}
export declare class KeptTasks {
    #private;
    push(task: KeptTask): void;
    left(): void;
    share({ count, bytes }: KeepLimits): number;
    learnBytes(task: KeptTask, bytes: number): void;
    takeOverdue(limits: KeepLimits, now: number): KeptTask | undefined;
}
