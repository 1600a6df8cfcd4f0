import type { Coordination, RequestOptions } from '../../client/index.ts';
import { type Schedule, type StoredSchedule } from '../../schedules/index.ts';
import { type Layout, type NewTask, type TaskId } from '../../tasks/index.ts';
export type WriteResult = "written" | "changed_meanwhile" | "not_initialised";
export declare class ScheduleStore {
    #private;
    constructor(client: Coordination, layout: Layout, request?: RequestOptions);
    names(): Promise<readonly string[]>;
    read(names: readonly string[]): Promise<readonly (StoredSchedule | undefined)[]>;
    write(schedule: Schedule, before: StoredSchedule | undefined): Promise<WriteResult>;
    remove({ schedule, version, ticks }: StoredSchedule): Promise<WriteResult>;
    submit({ schedule, ticks }: StoredSchedule, tasks: readonly NewTask[], lanes: number): Promise<WriteResult | {
        readonly takenBy: TaskId;
    }>;
}
