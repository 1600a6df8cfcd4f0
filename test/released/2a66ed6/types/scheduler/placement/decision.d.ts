import type { Assignment, TaskId } from '../../tasks/index.ts';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { Charge } from '../gates/token-buckets.ts';
import type { WorkerLoad } from './worker-load.ts';
export interface Decision {
    readonly taskId: TaskId;
    readonly workerId: string;
    readonly assignment: Assignment;
    readonly unstarted?: string;
    readonly batch?: "possible";
    readonly charges?: readonly Charge[];
}
export declare function toDecision(task: PendingTask, load: WorkerLoad, charges: readonly Charge[]): Decision;
