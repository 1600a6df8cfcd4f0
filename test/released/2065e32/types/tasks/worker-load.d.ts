import type { WorkerRecord } from './task.ts';
import type { TaskRequirements } from './task-requirements.ts';
import type { WorkerView } from './worker-view.ts';
export interface PrefetchLimits {
    readonly horizonMs: number;
    readonly tasksMax: number;
}
export type GivingOrder = {
    given: number;
};
export declare class WorkerLoad {
    #private;
    readonly worker: WorkerView;
    record: WorkerRecord;
    reserved: number;
    lastGiven: number;
    ended: number;
    prefetch: number;
    constructor(worker: WorkerView, record: WorkerRecord, order: GivingOrder);
    get tasks(): number;
    get tasksPerSlot(): number;
    reserve(): void;
    look(now: number, limits: PrefetchLimits): void;
    room(prefetch: TaskRequirements["prefetch"]): number;
}
