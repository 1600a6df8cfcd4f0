import { type Resources, type TaskId } from '../../tasks/index.ts';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import type { WorkerLoad } from './worker-load.ts';
export declare class ResourceLedger {
    #private;
    constructor(pendingOf: (taskId: TaskId) => PendingTask | undefined);
    listNeeds(load: WorkerLoad): readonly Resources[] | undefined;
    add(task: PendingTask): void;
    markBlocked(readyQueue: ReadyQueue, task: PendingTask, now: number): number;
    isBlocked(readyQueue: ReadyQueue): boolean;
}
export declare class ResourcePlan {
    #private;
    constructor(ledger: ResourceLedger, now: number);
    pick({ workers }: ReadyQueue, needs: Resources): WorkerLoad | undefined;
    take(task: PendingTask, load: WorkerLoad, needs: Resources): void;
    listLacking(load: WorkerLoad, needs: Resources): readonly string[];
    block(readyQueue: ReadyQueue, task: PendingTask): readonly WorkerLoad[];
}
