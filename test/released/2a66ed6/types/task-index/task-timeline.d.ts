import type { IndexFilter } from './index-filter.ts';
import type { IndexRows } from './index-rows.ts';
import { type IndexedTask } from './task-row.ts';
export interface TimelineTask extends IndexedTask {
    readonly dueAt: number;
}
export interface TaskTimeline {
    readonly tasks: readonly TimelineTask[];
    readonly dueAt?: number;
    readonly finishedAt?: number;
}
export declare function selectTimeline(rows: IndexRows, filter: IndexFilter, limit: number): TaskTimeline;
