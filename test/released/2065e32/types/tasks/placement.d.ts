import type { PendingTask } from './pending-task.ts';
import type { ReadyQueue } from './ready-queue.ts';
import type { Assignment, TaskId } from './task.ts';
import type { PrefetchLimits, WorkerLoad } from './worker-load.ts';
export interface PlanLimits {
    readonly decisionsMax: number;
    readonly prefetch: PrefetchLimits;
}
export interface Decision {
    readonly taskId: TaskId;
    readonly workerId: string;
    readonly assignment: Assignment;
    readonly unstarted?: string;
    readonly batch?: "possible";
}
export interface PlacementInput {
    readonly readyQueues: Iterable<ReadyQueue>;
    readonly workers: Iterable<WorkerLoad>;
    readonly rooms: ReadonlyMap<string, number>;
    readonly roomOfKey: (key: string) => number;
}
interface Parked {
    readonly task: PendingTask;
    readonly key: string;
}
export interface Plan {
    readonly decisions: readonly Decision[];
    readonly parked: readonly Parked[];
    readonly room: "none" | "left";
}
export declare function plan(input: PlacementInput, limits: PlanLimits, now: number): Plan;
export {};
