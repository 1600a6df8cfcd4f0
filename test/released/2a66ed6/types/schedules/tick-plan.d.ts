import type { TaskId } from '../tasks/index.ts';
import { type NextTick } from './rule.ts';
import type { Schedule, TickRecord } from './schedule.ts';
export declare const TICKS_PER_PLAN = 10000;
export declare const AHEAD_MAX_MS = 3600000;
export interface PlannedTick {
    readonly at: number;
    readonly previousAt?: number;
    readonly missed: number;
}
export interface TickPlan {
    readonly record: TickRecord;
    readonly made: readonly PlannedTick[];
    readonly waitsFor?: TaskId;
    readonly clock: "right" | "went_back";
}
export interface TickPlanInput {
    readonly schedule: Schedule;
    readonly record: TickRecord;
    readonly next: NextTick;
    readonly now: number;
    readonly tasksMax: number;
    readonly taken?: TakenKey | undefined;
}
export interface TakenKey {
    readonly taskId: TaskId;
    readonly task: "unfinished" | "finished";
}
export declare function initialProgress(schedule: Schedule, { czxid, at, before }: {
    readonly czxid: number;
    readonly at: number;
    readonly before?: TickRecord | undefined;
}): TickRecord;
export declare function currentProgress(schedule: Schedule, definition: {
    readonly czxid: number;
    readonly at: number;
    readonly before?: TickRecord | undefined;
}): TickRecord;
export declare function planTicks(input: TickPlanInput): TickPlan;
export declare function tasksToReplace({ overlap }: Schedule, { unfinished }: TickRecord): readonly TaskId[];
export declare function afterSubmitting({ merged: _, ...record }: TickRecord, made: readonly (PlannedTick & {
    readonly taskId: TaskId;
})[]): TickRecord;
export declare function withNext(record: TickRecord, { times }: Schedule, next: NextTick): TickRecord;
