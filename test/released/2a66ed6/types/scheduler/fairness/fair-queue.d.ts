import { type PendingTask } from '../backlog/pending-task.ts';
import type { Account } from './pool.ts';
export declare class FairQueue {
    #private;
    size: number;
    constructor(isCurrent: (task: PendingTask) => boolean);
    get soleAccount(): Account | undefined;
    tasks(): Iterable<PendingTask>;
    add(task: PendingTask): void;
    peek(): PendingTask | undefined;
    remove(task: PendingTask): void;
}
