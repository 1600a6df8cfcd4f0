import type { TaskRequirements } from '../../tasks/index.ts';
import type { PendingTask } from './pending-task.ts';
import { type BacklogTotals, ReadyQueue } from './ready-queue.ts';
export declare class ReadyQueues {
    #private;
    readonly totals: BacklogTotals;
    readonly awake: Set<ReadyQueue>;
    all(): Iterable<ReadyQueue>;
    ofQueue(queue: string): Iterable<ReadyQueue>;
    ofTask({ requirements }: PendingTask): ReadyQueue | undefined;
    ensure(requirements: TaskRequirements): ReadyQueue;
    delete(readyQueue: ReadyQueue): void;
}
