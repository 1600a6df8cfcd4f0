import type { TaskId } from '../records/task-id.ts';
export declare const UNIQUE_KEY_BYTES_MAX = 512;
export declare const UNIQUE_KEY_RULE = "1 to 512 bytes of text without control characters";
export declare const UNIQUE_HASH: RegExp;
export declare const IDEMPOTENCY_KEY_PREFIX = "Idempotency-Key ";
export interface UniqueKey {
    readonly key: string;
    readonly hash: string;
    readonly scope?: "all";
    readonly while?: "waiting";
    readonly forMs?: number;
    readonly ifTaken?: "replace";
    readonly replaceWithinMs?: number;
    readonly debounceMs?: number;
    readonly since?: number;
    readonly due?: {
        readonly delayMs: number;
        readonly latestAt: number;
    };
    readonly follows?: TaskId;
}
export interface UniqueRecord {
    readonly taskId: TaskId;
    readonly while?: "waiting";
    readonly takenUntil?: number;
    readonly since?: number;
    readonly storedSince?: number;
    readonly follows?: TaskId;
    readonly hasDeadline?: true;
}
export interface KeyHolder extends UniqueRecord {
    readonly task: "waiting" | "started" | "finished" | "gone";
    readonly isCancelled?: boolean;
    readonly isOverdue?: boolean;
}
export declare function isUniqueKey(text: unknown): text is string;
export declare function isUndone({ outcome }: {
    readonly outcome: string;
}): boolean;
export declare function isAbandoned({ isCancelled, isOverdue }: KeyHolder): boolean;
export declare function isHolding(holder: KeyHolder): boolean;
export declare function decideClaim({ key, ifTaken }: Partial<Pick<UniqueKey, "key" | "ifTaken">>, holder: KeyHolder | undefined, now: number): "take" | "replace" | "taken";
