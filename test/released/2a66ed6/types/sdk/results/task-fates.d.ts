import type { Coordination } from '../../client/index.ts';
import type { TaskId } from '../../tasks/index.ts';
import type { TaskState } from '../query/task-filter.ts';
import { type ScanOptions } from '../query/task-scan.ts';
export interface TaskFate {
    readonly taskId: TaskId;
    readonly state: TaskState;
    readonly finishedAt?: number;
    readonly workerId?: string;
    readonly message?: string;
}
export declare function readTaskFates(client: Coordination, scan: ScanOptions, taskIds: readonly TaskId[]): Promise<ReadonlyMap<TaskId, TaskFate>>;
