import type { TaskSpec, TaskStatus } from '../../tasks/index.ts';
import { type Histogram } from './histogram.ts';
export interface AggregateKey {
    readonly queue: string;
    readonly handler?: string | undefined;
}
export interface Totals {
    submitted: number;
    due: number;
    dequeued: number;
    succeeded: number;
    failed: number;
    cancelled: number;
    readonly wait: Histogram;
    readonly run: Histogram;
}
export interface Aggregate extends AggregateKey, Totals {
    readonly at: number;
}
export interface FinishedRun {
    readonly outcome: TaskStatus["outcome"];
    readonly dueAt: number;
    readonly attempts: number;
    readonly firstStartedAt: number | undefined;
    readonly startedAt: number | undefined;
    readonly finishedAt: number;
}
export declare function createTotals(): Totals;
export declare function mergeTotals(target: Totals, source: Readonly<Totals>): void;
export declare function getDueAt({ submittedAt, notBefore }: Pick<TaskSpec, "submittedAt" | "notBefore">, rerunAt?: number): number;
export declare function getFirstStartedAt({ attempts, resumptions, history, startedAt }: TaskStatus): number | undefined;
