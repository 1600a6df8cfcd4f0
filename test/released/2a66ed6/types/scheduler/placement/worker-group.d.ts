import type { TaskRequirements } from '../../tasks/index.ts';
import { type Indexed } from '../fairness/indexed-heap.ts';
import type { WorkerLoad } from './worker-load.ts';
export interface ServedQueue {
    readonly requirements: TaskRequirements;
    readonly ready: number;
    readonly groups: WorkerGroup[];
    workersChanged(): void;
    wake(): void;
}
export interface GroupOwner {
    readonly waiting: Map<ServedQueue, WorkerGroup>;
    wakeWaiting(): void;
}
export declare class Rank implements Indexed {
    #private;
    readonly load: WorkerLoad;
    readonly group: WorkerGroup;
    heapIndex: number;
    constructor(load: WorkerLoad, group: WorkerGroup);
    static isLighter(a: Rank, b: Rank): boolean;
    reorder(): void;
    refresh(): void;
}
export declare class WorkerGroup {
    #private;
    readonly workerClass: GroupOwner;
    readonly on: TaskRequirements["on"];
    readonly readyQueues: Set<ServedQueue>;
    readonly members: Set<WorkerLoad>;
    accepting: number;
    constructor(workerClass: GroupOwner, on: TaskRequirements["on"]);
    add(load: WorkerLoad): void;
    remove(load: WorkerLoad): void;
    reorder(rank: Rank): void;
    stopPrefetch(): void;
    pick(prefetch: TaskRequirements["prefetch"]): WorkerLoad | undefined;
}
