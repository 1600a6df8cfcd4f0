import type { Schedule, StoredSchedule, TickCounts, TickOutcome } from '../../schedules/index.ts';
import type { TaskId } from '../../tasks/index.ts';
import type { TaskFate } from '../results/task-fates.ts';
export interface ScheduleReport extends Schedule {
    readonly next: readonly number[];
    readonly unfinished: readonly TaskId[];
    readonly recent: readonly TickOutcome[];
    readonly counts: TickCounts;
    readonly last?: TaskFate;
    readonly warnings?: readonly string[];
    readonly reason?: {
        readonly code: ScheduleReasonCode;
        readonly message: string;
    };
}
type ScheduleReasonCode = "paused" | "overlap" | "too_late" | "over" | "not_taken_up" | "task_waits";
interface ReportOptions {
    readonly library: typeof import('../../schedules/index.ts');
    readonly now: number;
    readonly ticks: number;
    readonly fates: ReadonlyMap<TaskId, TaskFate>;
}
export declare function listRelevantTasks({ ticks }: StoredSchedule): readonly TaskId[];
export declare function buildReport(stored: StoredSchedule, { library, now, ticks, fates }: ReportOptions): ScheduleReport;
export {};
