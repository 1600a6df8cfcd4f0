import { type TaskSpec, type Work } from '../tasks/index.ts';
export interface UniqueOptions {
    readonly key: string;
    readonly scope?: "handler" | "all";
    readonly while?: "unfinished" | "waiting";
    readonly forMs?: number;
    readonly then?: UniqueThen;
    readonly replaceWithinMs?: number;
}
export type UniqueThen = "join" | "refuse" | "replace";
export declare function uniqueOf(given: UniqueOptions | string | undefined, work: Work): Pick<TaskSpec, "unique">;
export declare function thenOf(given: UniqueOptions | string | undefined): UniqueThen;
