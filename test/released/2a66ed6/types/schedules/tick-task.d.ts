import { type TaskId, type TaskSpec } from '../tasks/index.ts';
import type { Schedule } from './schedule.ts';
import type { PlannedTick } from './tick-plan.ts';
export type ScheduleTick = NonNullable<TaskSpec["schedule"]>;
export declare function serialKey(name: string): string;
export declare function tickTaskId({ name, czxid, at, }: {
    readonly name: string;
    readonly czxid: number;
    readonly at: number;
}): TaskId;
export declare function rangeBackfillTaskId({ name, czxid, at }: {
    readonly name: string;
    readonly czxid: number;
    readonly at: number;
}, { from, until, index }: {
    readonly from: number;
    readonly until: number;
    readonly index: number;
}): TaskId;
export declare function backfillTaskId({ name, czxid, at }: Parameters<typeof tickTaskId>[0], nth: number): TaskId;
export declare function buildTickSpec(schedule: Schedule, tick: ScheduleTick, now: number): TaskSpec;
export declare function buildLaneSpec(schedule: Schedule, lane: number, { tick, now }: {
    tick: ScheduleTick;
    now: number;
}): TaskSpec;
export declare function toScheduleTick(schedule: Schedule, tick: PlannedTick, now: number): ScheduleTick;
