import type { Coordination, RequestOptions, TransactionPart, Znode } from '../client/index.ts';
import { type HistoryErasure, type HistoryGap, type HistoryServerRecord } from '../tasks/index.ts';
export interface HistoryState {
    readonly servers: readonly HistoryServerRecord[];
    readonly token: string | undefined;
    readonly problem: string | undefined;
    readonly gaps: readonly HistoryGap[];
}
export type ErasureResult = {
    readonly kind: "requested";
    readonly paths: readonly string[];
} | {
    readonly kind: "no_history" | "full";
};
export declare class HistoryStore {
    #private;
    constructor(client: Coordination, root: string);
    read(options?: RequestOptions): Promise<HistoryState | undefined>;
    isDisabled(options?: RequestOptions): Promise<boolean>;
    requestErasure(erasure: HistoryErasure, options?: RequestOptions): Promise<ErasureResult>;
    disable(options?: RequestOptions): Promise<"disabled" | "running">;
    forget(options?: RequestOptions): Promise<void>;
}
export declare function toArchivedZxid({ data, stat }: Znode): number;
export interface GapWrite {
    readonly root: string;
    readonly gap: HistoryGap;
    readonly write: (part: TransactionPart) => Promise<boolean | undefined>;
}
export declare function appendGap(client: Coordination, { root, gap, write }: GapWrite): Promise<void>;
