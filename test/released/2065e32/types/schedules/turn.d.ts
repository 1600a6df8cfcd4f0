import type { TaskId } from '../tasks/index.ts';
import { type NextTick } from './rule.ts';
import type { Schedule, TickRecord } from './schedule.ts';
export declare const TICKS_PER_TURN = 10000;
export declare const AHEAD_MAX_MS = 3600000;
export interface MadeTick {
    readonly at: number;
    readonly previousAt?: number;
    readonly missed: number;
}
export interface Turn {
    readonly record: TickRecord;
    readonly made: readonly MadeTick[];
    readonly waitsFor?: TaskId;
    readonly clock: "right" | "went_back";
}
export interface TurnInput {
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
export declare function begin(schedule: Schedule, { czxid, at, before }: {
    readonly czxid: number;
    readonly at: number;
    readonly before?: TickRecord | undefined;
}): TickRecord;
export declare function goOn(schedule: Schedule, definition: {
    readonly czxid: number;
    readonly at: number;
    readonly before?: TickRecord | undefined;
}): TickRecord;
export declare function takeTurn(input: TurnInput): Turn;
export declare function givingWay({ overlap }: Schedule, { unfinished }: TickRecord): readonly TaskId[];
export declare function afterMaking({ merged: _, ...record }: TickRecord, made: readonly (MadeTick & {
    readonly taskId: TaskId;
})[]): TickRecord;
export declare function withNext(record: TickRecord, { times }: Schedule, next: NextTick): TickRecord;
