import type { BatchRecord, TaskId } from '../../tasks/index.ts';
export interface GivenBatch extends BatchRecord {
    readonly workerId: string;
    readonly name: string;
    readonly since: number;
}
export declare class OpenBatches {
    #private;
    add(batch: GivenBatch): GivenBatch;
    put(taskId: TaskId, batch: GivenBatch): void;
    take(taskId: TaskId): GivenBatch | undefined;
    remove(batch: GivenBatch): Iterable<TaskId>;
    all(): Iterable<GivenBatch>;
    leftOf(batch: GivenBatch): readonly TaskId[];
    of(taskIds: Iterable<TaskId>): readonly GivenBatch[];
    before(time: number): readonly GivenBatch[];
}
