import { type WorkerRecord } from '../../tasks/index.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import type { ReadyQueues } from '../backlog/ready-queues.ts';
import type { WorkerView } from '../cluster/worker-view.ts';
import type { PrefetchLimits } from './prefetch.ts';
import { WorkerClass } from './worker-class.ts';
import { WorkerLoad } from './worker-load.ts';
export type HeldBack = (worker: WorkerView, record: WorkerRecord) => boolean;
export declare class WorkerLoads {
    #private;
    version: number;
    isHeldBack: HeldBack;
    constructor(readyQueues: ReadyQueues);
    get isEmpty(): boolean;
    get hasRoom(): boolean;
    all(): Iterable<WorkerLoad>;
    classes(): Iterable<WorkerClass>;
    get(workerId: string | undefined): WorkerLoad | undefined;
    learn(worker: WorkerView, reported: WorkerRecord): void;
    remove(workerId: string): void;
    addQueue(readyQueue: ReadyQueue): void;
    removeQueue(readyQueue: ReadyQueue): void;
    wake(now: number, limits: PrefetchLimits): void;
    wakeRivals({ groups }: ReadyQueue): void;
    awaitRoom(readyQueue: ReadyQueue): void;
    sweep(): void;
}
