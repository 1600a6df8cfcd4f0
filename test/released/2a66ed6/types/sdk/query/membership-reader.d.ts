import type { Coordination, RequestOptions } from '../../client/index.ts';
import { type Layout, type PrimaryRecord, type WorkerRecord } from '../../tasks/index.ts';
export interface WorkerSummary {
    readonly workerId: string;
    readonly record?: WorkerRecord;
    readonly assigned: number;
    readonly problem?: string;
    readonly drain?: {
        readonly since: number;
        readonly until?: number;
        readonly by?: string;
        readonly reason?: string;
    };
}
export interface MasterSummary {
    readonly masterId: string;
    readonly role: "primary" | "backup";
    readonly host: string;
    readonly pid: number;
    readonly since: number;
}
export interface PrimarySummary extends PrimaryRecord {
    readonly epoch: number;
}
export declare class MembershipReader {
    #private;
    constructor(client: Coordination, layout: Layout, request: RequestOptions);
    workers(): Promise<readonly WorkerSummary[]>;
    masters(): Promise<readonly MasterSummary[]>;
    primary(): Promise<PrimarySummary | undefined>;
}
