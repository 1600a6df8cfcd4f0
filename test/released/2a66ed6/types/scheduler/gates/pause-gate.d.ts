import type { PendingTask } from '../backlog/pending-task.ts';
import type { BlockedTasks } from './blocked-tasks.ts';
import type { QueueLimits } from './concurrency-gate.ts';
import { type Allowance, type Gate } from './gate.ts';
export declare class PauseGate implements Gate {
    #private;
    constructor(blocked: BlockedTasks);
    pauseQueues(limits: QueueLimits): void;
    pauseHandlers(handlers: ReadonlySet<string>): void;
    ofQueue(head: PendingTask): readonly Allowance[];
}
