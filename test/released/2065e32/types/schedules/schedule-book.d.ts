import type { TaskId } from '../tasks/index.ts';
import { type NextTick } from './rule.ts';
import type { Schedule, TickRecord } from './schedule.ts';
export interface StoredSchedule {
    readonly schedule: Schedule;
    readonly czxid: number;
    readonly version: number;
    readonly mtime: number;
    readonly ticks?: {
        readonly record: TickRecord;
        readonly version: number;
    };
}
export interface BookEntry extends StoredSchedule {
    readonly next: NextTick;
}
export declare class ScheduleBook {
    #private;
    get size(): number;
    learn(stored: StoredSchedule, now: number): string | undefined;
    forget(name: string): void;
    isCurrent(entry: BookEntry): boolean;
    get dueAt(): number | undefined;
    takeDue(now: number, countMax: number): readonly BookEntry[];
    waitFor({ schedule }: BookEntry, taskId: TaskId): void;
    isAwaited(taskId: TaskId): boolean;
    wake(taskId: TaskId): void;
}
export declare function dueAtOf({ schedule, ticks }: Pick<StoredSchedule, "schedule" | "ticks">, now: number): number | undefined;
