import type { TaskRequirements, WorkerRecord } from '../../tasks/index.ts';
import type { WorkerView } from '../cluster/worker-view.ts';
import { type PrefetchLimits } from './prefetch.ts';
export declare class LoadTracker {
    given: number;
    withRoom: number;
    plan: {
        readonly now: number;
        readonly limits: PrefetchLimits;
    };
    changed: WorkerLoad[];
    beginPlan(now: number, limits: PrefetchLimits): readonly WorkerLoad[];
}
export declare class WorkerLoad {
    #private;
    readonly worker: WorkerView;
    record: WorkerRecord;
    reserved: number;
    lastGiven: number;
    ended: number;
    prefetch: number;
    ranks: {
        readonly group: object;
        reorder(): void;
    }[];
    constructor(worker: WorkerView, record: WorkerRecord, tracker: LoadTracker);
    get isCurrent(): boolean;
    get tasks(): number;
    get tasksPerSlot(): number;
    reserve(): void;
    unreserve(): void;
    countEnded(): void;
    markChanged(): void;
    refresh(): void;
    stopPrefetch(): void;
    updatePrefetch(now: number, limits: PrefetchLimits): void;
    room(prefetch: TaskRequirements["prefetch"]): number;
}
