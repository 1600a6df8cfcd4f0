import { type TaskId, type TaskSpec } from '../tasks/index.ts';
import type { Schedule } from './schedule.ts';
import type { MadeTick } from './turn.ts';
export type ScheduledAs = NonNullable<TaskSpec["schedule"]>;
export declare function serialKeyOf(name: string): string;
export declare function tickTaskId({ name, czxid, at, }: {
    readonly name: string;
    readonly czxid: number;
    readonly at: number;
}): TaskId;
export declare function backfillTaskId({ name, czxid, at }: {
    readonly name: string;
    readonly czxid: number;
    readonly at: number;
}, { from, until, index }: {
    readonly from: number;
    readonly until: number;
    readonly index: number;
}): TaskId;
export declare function specOfTick(schedule: Schedule, tick: ScheduledAs, now: number): TaskSpec;
export declare function specInLane(schedule: Schedule, lane: number, { tick, now }: {
    tick: ScheduledAs;
    now: number;
}): TaskSpec;
export declare function scheduledAs(schedule: Schedule, tick: MadeTick, now: number): ScheduledAs;
