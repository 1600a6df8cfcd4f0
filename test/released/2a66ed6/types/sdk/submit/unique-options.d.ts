import { type TaskSpec, type Work } from '../../tasks/index.ts';
export interface UniqueOptions {
    readonly key: string;
    readonly scope?: "handler" | "all";
    readonly while?: "unfinished" | "waiting";
    readonly forMs?: number;
    readonly then?: UniqueThen;
    readonly replaceWithinMs?: number;
}
export type UniqueThen = "join" | "refuse" | "replace";
export declare function parseUnique(given: UniqueOptions | string | undefined, work: Work): Pick<TaskSpec, "unique">;
export declare function parseUniqueThen(given: UniqueOptions | string | undefined): UniqueThen;
export declare function hashUniqueKey(key: string, among: readonly string[]): string;
