import { type TaskSpec, type Weights } from '../../tasks/index.ts';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { TaskView } from '../cluster/task-view.ts';
import type { WorkerLoads } from '../placement/worker-loads.ts';
import { Tenant } from './pool.ts';
export declare class FairShares {
    #private;
    tenants(): Iterable<Tenant>;
    setWeights(weights: Weights): void;
    prepare(loads: WorkerLoads, now: number): void;
    enrol(task: PendingTask, { queue, fairnessKey: key }: TaskSpec): void;
    forget(task: PendingTask): void;
    dropIfEmpty(queue: string): void;
    serve(task: PendingTask): void;
    update({ phase, pending }: TaskView): void;
    markParent(task: PendingTask | undefined): void;
}
