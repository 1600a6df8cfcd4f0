import type { TaskId } from '../tasks/index.ts';
import type { Cause } from './cause.ts';
import type { IndexFilter } from './index-filter.ts';
import type { IndexRows } from './index-rows.ts';
import { type IndexedState } from './task-row.ts';
export declare const GROUP_KEYS: readonly [
    "state",
    "queue",
    "handler",
    "command",
    "schedule",
    "cause",
    "worker",
    "host"
];
export type GroupKey = (typeof GROUP_KEYS)[number];
export interface TaskGroup extends Partial<Readonly<Record<Exclude<GroupKey, "state">, string>>> {
    readonly state?: IndexedState;
    readonly error?: Pick<Cause, "code" | "message">;
    readonly tasks: number;
    readonly firstAt: number;
    readonly lastAt: number;
    readonly latest: TaskId;
}
export interface TaskGroups {
    readonly groups: readonly TaskGroup[];
    readonly tasks: number;
}
export declare function groupTasks(rows: IndexRows, filter: IndexFilter, by: readonly GroupKey[]): TaskGroups;
