import type { Coordination } from '../../client/index.ts';
import type { PlannedTick, Schedule, StoredSchedule } from '../../schedules/index.ts';
import type { NewTask, Outcome, TaskId } from '../../tasks/index.ts';
import type { CallOptions } from '../connection/call.ts';
import type { ScanOptions } from '../query/task-scan.ts';
import type { Library } from './schedule-writes.ts';
export type Scan = ScanOptions & {
    readonly client: Coordination;
};
export interface BackfillOptions extends CallOptions {
    readonly from: Date | number | string;
    readonly until: Date | number | string;
    readonly parallel?: number | undefined;
    readonly rerun?: "failed" | "all" | undefined;
    readonly mode?: "submit" | "dry" | undefined;
}
export interface BackfilledTick {
    readonly at: number;
    readonly taskId: TaskId;
    readonly skipped?: "unfinished" | Outcome;
    readonly repeats?: TaskId;
    readonly mayRepeat?: true;
}
export interface PlannedBackfill {
    readonly tick: PlannedTick;
    readonly report: BackfilledTick;
}
export declare function planBackfill(stored: StoredSchedule, options: BackfillOptions, { library, scan }: {
    readonly library: Library;
    readonly scan: Scan;
}): Promise<readonly PlannedBackfill[]>;
export declare function buildBackfillTasks(schedule: Schedule, plan: readonly PlannedBackfill[], { library, parallel }: {
    readonly library: Library;
    readonly parallel: number | undefined;
}): readonly NewTask[];
