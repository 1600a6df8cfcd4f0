import type { TaskId } from '../tasks/index.ts';
import { type NextTick } from './rule.ts';
import type { Schedule, TickRecord } from './schedule.ts';
export interface StoredSchedule {
    readonly schedule: Schedule;
    readonly czxid: number;
    readonly version: number;
    readonly ctime?: number;
    readonly mtime: number;
    readonly ticks?: {
        readonly record: TickRecord;
        readonly version: number;
    };
}
export interface QueuedSchedule extends StoredSchedule {
    readonly next: NextTick;
}
export declare class ScheduleQueue {
    #private;
    set(stored: StoredSchedule, now: number): string | undefined;
    delete(name: string): void;
    isCurrent(entry: QueuedSchedule): boolean;
    get dueAt(): number | undefined;
    takeDue(now: number, countMax: number): readonly QueuedSchedule[];
    postpone(entry: QueuedSchedule, at: number): void;
    waitFor({ schedule }: QueuedSchedule, taskId: TaskId): void;
    isAwaited(taskId: TaskId): boolean;
    wake(taskId: TaskId): void;
}
export declare function findDueTime({ schedule, ticks }: Pick<StoredSchedule, "schedule" | "ticks">, now: number): number | undefined;
