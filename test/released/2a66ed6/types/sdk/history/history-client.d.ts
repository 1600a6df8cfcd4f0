import type { ArchivedRun, HistoryCalls } from '../../task-index/index.ts';
import { type HistoryState } from '../../task-store/index.ts';
import { type Layout, type TaskId } from '../../tasks/index.ts';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { ReeveError } from '../reeve-error.ts';
interface HistoryCallOptions extends CallOptions {
    readonly known?: HistoryState | undefined;
}
export declare class HistoryClient {
    #private;
    constructor(connection: ReconnectingClient, layout: Layout);
    call<Name extends keyof HistoryCalls>(name: Name, body: HistoryCalls[Name]["request"], { known, ...options }?: HistoryCallOptions): Promise<HistoryCalls[Name]["response"] | undefined>;
    get(taskIds: readonly TaskId[], options?: HistoryCallOptions): Promise<ReadonlyMap<TaskId, ArchivedRun>>;
    requireNotDisabled(options?: CallOptions): Promise<void>;
    dropLive(runs: readonly ArchivedRun[], options?: CallOptions): Promise<readonly ArchivedRun[]>;
    erase(taskIds: readonly TaskId[], options?: CallOptions): Promise<"erased" | "pending" | "no_history">;
}
export declare function erasuresFullError(): ReeveError;
export interface Incomplete {
    readonly code: "history_unavailable";
    readonly message: string;
}
export declare function toIncomplete(error: unknown): {
    readonly incomplete: Incomplete;
};
export {};
