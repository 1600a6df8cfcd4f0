import type { PendingTask } from '../backlog/pending-task.ts';
import type { BlockedTasks } from './blocked-tasks.ts';
import type { ConcurrencyGate } from './concurrency-gate.ts';
import type { Allowance, Gate } from './gate.ts';
export declare class SerialGate implements Gate {
    #private;
    constructor(blocked: BlockedTasks, holders: ConcurrencyGate);
    get awaitsReads(): boolean;
    add(task: PendingTask): void;
    remove({ keys }: PendingTask): void;
    wake(): void;
    ofKey(task: PendingTask, key: string): Allowance | undefined;
    findNext(key: string): PendingTask | undefined;
}
