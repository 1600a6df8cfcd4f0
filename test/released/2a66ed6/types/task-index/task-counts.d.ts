import type { IndexFilter } from './index-filter.ts';
import type { IndexRows } from './index-rows.ts';
import { type Phase } from './phases.ts';
import type { StateCounts } from './survey.ts';
export interface TaskCounts {
    readonly tasks: number;
    readonly states: StateCounts;
    readonly phases: Readonly<Record<Phase, number>>;
}
export declare function countTasks(rows: IndexRows, filter: IndexFilter, now: number): TaskCounts;
