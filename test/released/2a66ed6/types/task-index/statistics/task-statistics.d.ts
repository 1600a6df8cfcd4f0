import type { TaskStatus } from '../../tasks/index.ts';
import type { IndexFilter } from '../index-filter.ts';
import type { IndexRows } from '../index-rows.ts';
import { MinuteAggregates } from './minute-aggregates.ts';
import { type Intervals } from './time-series.ts';
export declare class TaskStatistics {
    #private;
    readonly aggregates: MinuteAggregates;
    constructor(rows: IndexRows);
    opened(row: number): void;
    learnDueAt(row: number, dueAt: number): void;
    finished(row: number, status: TaskStatus): void;
    countUnfinished(filter: IndexFilter, intervals: Intervals, now: number): readonly number[];
}
