import { type TaskId } from './task-id.ts';
export declare class HistoryLayout {
    readonly folder: string;
    readonly servers: string;
    readonly token: string;
    readonly cursor: string;
    readonly gaps: string;
    readonly erasures: string;
    readonly erased: string;
    readonly archivers: string;
    constructor(root: string);
}
export interface HistoryServerRecord {
    readonly address: string;
    readonly host: string;
    readonly pid: number;
    readonly startedAt: number;
    readonly database: "sqlite" | "postgres";
    readonly databaseId?: string | undefined;
    readonly blobs?: string | undefined;
}
export interface BlobStoreRecord {
    readonly tree: string;
    readonly guard?: string | undefined;
    readonly bytes: number;
}
export interface HistoryCursor {
    readonly zxid: number;
    readonly origin: number;
    readonly problem?: string | undefined;
    readonly runs?: number | undefined;
    readonly lost?: {
        readonly zxid: number;
        readonly runs: number;
        readonly at: number;
    } | undefined;
}
export interface HistoryGap {
    readonly reason: "retention" | "retried" | "unreadable";
    readonly cause?: "database_restored" | "coordinators_restored" | "interrupted" | "rejected" | undefined;
    readonly from: number;
    readonly to: number;
    readonly count: number;
    readonly at: number;
}
export type HistoryErasure = {
    readonly taskIds: readonly TaskId[];
} | {
    readonly namespace: string;
};
export declare function addGap(gaps: readonly HistoryGap[], gap: HistoryGap): readonly HistoryGap[];
export interface HistoryRecords {
    readonly server: HistoryServerRecord;
    readonly cursor: HistoryCursor;
    readonly blobs: BlobStoreRecord;
    readonly gaps: {
        readonly gaps: readonly HistoryGap[];
    };
    readonly erasure: HistoryErasure;
    readonly restore: {
        readonly zxid: number;
        readonly at: number;
    };
}
export declare function encodeHistoryRecord(record: HistoryRecords[keyof HistoryRecords]): Buffer;
export declare function decodeHistoryRecord<Name extends keyof HistoryRecords>(name: Name, data: Buffer | null): HistoryRecords[Name] | undefined;
