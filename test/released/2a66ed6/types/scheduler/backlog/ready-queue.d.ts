import type { TaskRequirements } from '../../tasks/index.ts';
import type { Account } from '../fairness/pool.ts';
import type { WorkerGroup } from '../placement/worker-group.ts';
import type { WorkerLoad } from '../placement/worker-load.ts';
import type { PendingTask } from './pending-task.ts';
export type BacklogTotals = Record<"ready" | "delayed" | "parked" | "served", number>;
interface Owner {
    readonly totals: BacklogTotals;
    readonly awake: Set<ReadyQueue>;
}
export declare class ReadyQueue {
    #private;
    readonly requirements: TaskRequirements;
    readonly groups: WorkerGroup[];
    members: number;
    delayed: number;
    parked: number;
    constructor(requirements: TaskRequirements, owner: Owner);
    get ready(): number;
    get workers(): readonly WorkerLoad[];
    get isServed(): boolean;
    get mayWaitForParents(): boolean;
    get readySince(): number;
    get soleAccount(): Account | undefined;
    tasks(): Iterable<PendingTask>;
    wake(): void;
    workersChanged(): void;
    count(stage: "delayed" | "parked", change: 1 | -1): void;
    add(task: PendingTask): void;
    peek(): PendingTask | undefined;
    take(): PendingTask | undefined;
    drop(task: PendingTask): void;
}
export {};
