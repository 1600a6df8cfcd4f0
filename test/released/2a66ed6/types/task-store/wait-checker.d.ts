import type { Coordination, RequestOptions } from '../client/index.ts';
import { type KeyDeadlock, type Layout, type TaskId } from '../tasks/index.ts';
export interface CheckedWaits {
    readonly deadlocks: ReadonlyMap<TaskId, KeyDeadlock>;
    readonly mayDeadlock: boolean;
    readonly blockedSince?: number;
}
export declare class WaitChecker {
    #private;
    constructor(client: Coordination, layout: Layout, request?: RequestOptions);
    hasSerialKey(taskId: TaskId): Promise<boolean>;
    findAwaitedAncestor(waiter: TaskId, awaited: readonly TaskId[]): Promise<TaskId | undefined>;
    check(waiter: TaskId, awaited: readonly TaskId[], cleared?: ReadonlySet<TaskId>): Promise<CheckedWaits>;
}
