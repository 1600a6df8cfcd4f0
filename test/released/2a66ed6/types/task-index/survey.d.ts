import type { TaskId } from '../tasks/index.ts';
import type { IndexRows } from './index-rows.ts';
import { type IndexedState, type TaskKind } from './task-row.ts';
export type StateCounts = Readonly<Record<IndexedState, number>>;
export interface OpenTasks {
    readonly kind: TaskKind;
    readonly ready: number;
    readonly delayed: number;
    readonly running: number;
    readonly readySince?: number;
    readonly oldest?: TaskId;
}
export interface Survey {
    readonly counts: StateCounts;
    readonly open: readonly OpenTasks[];
    readonly kinds: readonly TaskKind[];
}
export declare function surveyRows(rows: IndexRows, now: number): Survey;
