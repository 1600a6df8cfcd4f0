import type { Outcome } from '../../tasks/index.ts';
import type { PrimarySummary } from './membership-reader.ts';
export type TaskCounts = Readonly<Record<"waiting" | "running" | Outcome, number>>;
export interface QueueSummary {
    readonly queue: string;
    readonly waiting: number;
    readonly running: number;
}
export declare function byBacklog(a: QueueSummary, b: QueueSummary): number;
export interface ReasonSummary {
    readonly code: string;
    readonly message: string;
    readonly tasks: number;
}
export interface LostWorker {
    readonly workerId: string;
    readonly tasks: number;
}
export interface NamespaceLead {
    readonly name: string;
    readonly primary?: string;
    readonly backups: readonly string[];
}
export interface Overview {
    readonly primary?: PrimarySummary;
    readonly masters: number;
    readonly workers: number;
    readonly slots: number;
    readonly tasks: TaskCounts;
    readonly counts: "exact" | "estimated";
    readonly queues: readonly QueueSummary[];
    readonly oldestWaitingSince?: number;
    readonly reasons: readonly ReasonSummary[];
    readonly namespaces?: readonly NamespaceLead[];
    readonly lostWorkers?: readonly LostWorker[];
}
