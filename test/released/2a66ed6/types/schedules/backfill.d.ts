import type { Outcome, TaskId } from '../tasks/index.ts';
import type { StoredSchedule } from './schedule-queue.ts';
export interface PastTask {
    readonly taskId: TaskId;
    readonly state: "unfinished" | Outcome;
    readonly isBackfill: boolean;
}
export type Rerun = "failed" | "all";
export declare function findCoveringTask(tasks: readonly PastTask[], rerun: Rerun | undefined): PastTask | undefined;
export declare function mayHaveSubmitted({ ctime, ticks }: Pick<StoredSchedule, "ctime" | "ticks">, at: number): boolean;
