import type { Coordination, RequestOptions } from '../client/index.ts';
import { type Layout, type NewTask, type TaskId } from '../tasks/index.ts';
import type { Schedule } from './schedule.ts';
import type { StoredSchedule } from './schedule-book.ts';
export type Written = "written" | "changed_meanwhile" | "not_initialised";
export declare class ScheduleStore {
    #private;
    constructor(client: Coordination, layout: Layout, request?: RequestOptions);
    names(): Promise<readonly string[]>;
    read(names: readonly string[]): Promise<readonly (StoredSchedule | undefined)[]>;
    write(schedule: Schedule, before: StoredSchedule | undefined): Promise<Written>;
    remove({ schedule, version, ticks }: StoredSchedule): Promise<Written>;
    submit({ schedule, ticks }: StoredSchedule, tasks: readonly NewTask[], holders: number): Promise<Written | {
        readonly takenBy: TaskId;
    }>;
}
