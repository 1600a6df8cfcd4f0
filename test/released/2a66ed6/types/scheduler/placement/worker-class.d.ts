import { type WorkerRecord } from '../../tasks/index.ts';
import { type GroupOwner, type ServedQueue, WorkerGroup } from './worker-group.ts';
import type { WorkerLoad } from './worker-load.ts';
export declare function toClassKey(record: WorkerRecord): string;
export declare class WorkerClass implements GroupOwner {
    #private;
    readonly key: string;
    slots: number;
    readonly waiting: Map<ServedQueue, WorkerGroup>;
    constructor(key: string, offer: WorkerRecord);
    get queues(): readonly string[];
    get isEmpty(): boolean;
    add(load: WorkerLoad): void;
    remove(load: WorkerLoad): void;
    link(readyQueue: ServedQueue): void;
    close(): void;
    wakeWaiting(): void;
    dropUnusedGroups(): void;
}
