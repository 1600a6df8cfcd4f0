import { type QueueTallies, type RecordResult, type RetryRecord, type TaskSpec, type TaskStatus } from '../../tasks/index.ts';
import type { Phase, TaskView } from '../cluster/task-view.ts';
export interface UncountedTask {
    readonly view: TaskView;
    readonly phase: Phase;
    readonly queue: string | undefined;
    readonly needs: Readonly<Record<keyof CensusRecords, boolean>>;
}
export interface CensusRecords {
    readonly spec?: RecordResult<TaskSpec> | undefined;
    readonly retry?: RetryRecord | undefined;
    readonly status?: RecordResult<TaskStatus> | undefined;
}
export interface CensusRound {
    readonly now: number;
    readonly tallies: QueueTallies;
    readonly uncounted: readonly UncountedTask[];
}
export declare class TaskCensus {
    #private;
    constructor(tasks: Iterable<TaskView>);
    get outdatedAt(): number | undefined;
    get uncounted(): number;
    stop(): void;
    taskChanged(view: TaskView, before: Phase): void;
    specWritten(view: TaskView): void;
    retryWritten(view: TaskView): void;
    offerSpec(view: TaskView, spec: TaskSpec, now: number): void;
    offerRetry(view: TaskView, retry: RetryRecord, now: number): void;
    offerSuccess(view: TaskView): void;
    beginRound(now: number): CensusRound;
    learn({ now, tallies }: CensusRound, task: UncountedTask, records: CensusRecords): boolean;
}
