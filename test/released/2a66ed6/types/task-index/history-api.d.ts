import type { JournalEntry, Outcome, TaskId, TaskSpec, TaskStatus } from '../tasks/index.ts';
import type { IndexFilter } from './index-filter.ts';
import type { Aggregate } from './statistics/aggregate.ts';
export type ArchivedStep = Pick<JournalEntry, "name" | "kind" | "state" | "startedAt" | "finishedAt" | "failures"> & {
    readonly message?: string;
};
export interface ArchivedLog {
    readonly attempt: number;
    readonly state: "complete" | "truncated" | "unavailable";
    readonly bytes: number;
}
export interface ArchivedRun {
    readonly taskId: TaskId;
    readonly run: number;
    readonly spec: TaskSpec;
    readonly status: TaskStatus;
    readonly steps?: readonly ArchivedStep[];
}
export interface HistoryFilter extends Omit<IndexFilter, "state" | "phase" | "key" | "awaitingSignal"> {
    readonly state?: readonly Outcome[] | undefined;
    readonly errorCode?: readonly string[] | undefined;
}
export interface HistoryCalls {
    readonly get: {
        readonly request: {
            readonly taskIds: readonly TaskId[];
        };
        readonly response: {
            readonly runs: readonly ArchivedRun[];
        };
    };
    readonly runs: {
        readonly request: {
            readonly taskId: TaskId;
        };
        readonly response: {
            readonly runs: readonly (ArchivedRun & {
                readonly logs: readonly ArchivedLog[];
            })[];
        };
    };
    readonly list: {
        readonly request: {
            readonly filter?: HistoryFilter;
            readonly limit: number;
            readonly before?: TaskId | undefined;
        };
        readonly response: {
            readonly runs: readonly ArchivedRun[];
            readonly next?: TaskId;
        };
    };
    readonly log: {
        readonly request: {
            readonly taskId: TaskId;
            readonly run: number;
            readonly attempt: number;
        };
        readonly response: {
            readonly log?: ArchivedLog & {
                readonly text: string;
            };
        };
    };
    readonly statistics: {
        readonly request: {
            readonly from: number;
            readonly to: number;
            readonly stepMs: number;
            readonly by?: "queue" | "handler" | undefined;
            readonly queue?: readonly string[] | undefined;
            readonly handler?: readonly string[] | undefined;
        };
        readonly response: {
            readonly aggregates: readonly Aggregate[];
            readonly since?: number;
        };
    };
    readonly status: {
        readonly request: Record<string, never>;
        readonly response: HistoryStatus;
    };
}
export interface HistoryStatus {
    readonly role: "archiver" | "standby";
    readonly runs: number;
    readonly blobs?: {
        readonly count: number;
        readonly bytes: number;
    };
    readonly bytes: number;
    readonly oldestFinishedAt?: number;
    readonly retainMs: number;
    readonly retainBytes: number;
    readonly retentionHeldUntil?: number;
    readonly lag?: {
        readonly runs: number;
        readonly ms: number;
    };
}
export interface HistoryFailure {
    readonly code: "invalid_request" | "unauthorized" | "not_found" | "database_unavailable";
    readonly message: string;
    readonly busy?: true;
}
