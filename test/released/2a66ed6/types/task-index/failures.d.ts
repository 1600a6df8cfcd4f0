import type { TaskId } from '../tasks/index.ts';
import type { Cause } from './cause.ts';
import type { IndexFilter } from './index-filter.ts';
import type { IndexRows } from './index-rows.ts';
import { type Place } from './place-counts.ts';
import { type TaskKind } from './task-row.ts';
export interface FailureGroup {
    readonly cause: Cause;
    readonly work: Pick<TaskKind, "handler" | "command">;
    readonly tasks: number;
    readonly again: number;
    readonly firstAt?: number;
    readonly lastAt?: number;
    readonly latest: TaskId;
    readonly common: Place & {
        readonly tag?: string;
    };
    readonly timeline: readonly number[];
}
export interface FailuresAsked {
    readonly since: number;
    readonly now: number;
    readonly filter?: IndexFilter;
}
export declare function failuresSince(rows: IndexRows, query: FailuresAsked): readonly FailureGroup[];
