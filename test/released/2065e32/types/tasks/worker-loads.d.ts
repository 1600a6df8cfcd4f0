import type { ReadyQueue } from './ready-queue.ts';
import { type WorkerRecord } from './task.ts';
import { WorkerLoad } from './worker-load.ts';
import type { WorkerView } from './worker-view.ts';
export type HeldBack = (worker: WorkerView, record: WorkerRecord) => boolean;
export declare class WorkerLoads {
    #private;
    isHeldBack: HeldBack;
    constructor(readyQueues: () => Iterable<ReadyQueue>);
    get isEmpty(): boolean;
    all(): Iterable<WorkerLoad>;
    get(workerId: string | undefined): WorkerLoad | undefined;
    learn(worker: WorkerView, told: WorkerRecord): void;
    remove(workerId: string): void;
    admit(readyQueue: ReadyQueue): void;
}
