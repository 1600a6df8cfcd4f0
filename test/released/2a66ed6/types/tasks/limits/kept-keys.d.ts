import type { AttemptEnd } from '../records/task-progress.ts';
export type DurableKind = "handler" | "workflow";
export interface KeyKeeper {
    readonly keys?: readonly string[] | undefined;
    readonly durable?: DurableKind | undefined;
    readonly keptKeys?: readonly string[] | undefined;
    readonly isCleaningUp?: boolean | undefined;
}
export declare function findKeepableKeys(keys: readonly string[], kind: DurableKind): readonly string[];
export declare function findKeptKeys(attempt: KeyKeeper, end: AttemptEnd): readonly string[];
