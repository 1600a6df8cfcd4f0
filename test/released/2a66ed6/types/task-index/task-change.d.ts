import { type TaskSpec } from '../tasks/index.ts';
import type { IndexFilter } from './index-filter.ts';
import type { IndexRows } from './index-rows.ts';
import { type TaskGroup } from './task-groups.ts';
export type Change = "retry" | "cancel" | "move" | "delete";
export interface ChangeChoice {
    readonly do: Change;
    readonly filter: IndexFilter;
    readonly upTo: number;
    readonly once?: "too" | undefined;
}
export interface ChangeCounts {
    readonly tasks: number;
    readonly leftOut: {
        readonly once: number;
        readonly children: number;
        readonly rerun: number;
    };
    readonly by: readonly TaskGroup[];
}
export interface LeftOutTask {
    readonly reason: keyof ChangeCounts["leftOut"];
    readonly spec: TaskSpec;
}
export declare function chosenBy({ do: what, filter, upTo, once }: ChangeChoice): IndexFilter;
export declare class ChangeCount {
    #private;
    constructor(choice: ChangeChoice);
    add(rows: IndexRows): this;
    leaveOut(tasks: Iterable<LeftOutTask>): this;
    get counts(): ChangeCounts;
}
