import { type KeyLimits, type TaskId } from '../../tasks/index.ts';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { TaskView } from '../cluster/task-view.ts';
import type { BlockedTasks } from './blocked-tasks.ts';
import { type Allowance, type Gate } from './gate.ts';
import type { Reservations } from './reservations.ts';
export type QueueLimits = ReadonlyMap<string, number>;
export interface ConcurrencyGateOptions {
    readonly blocked: BlockedTasks;
    readonly reservations: Reservations;
    readonly findView: (taskId: TaskId) => TaskView | undefined;
}
export declare class ConcurrencyGate implements Gate {
    #private;
    constructor(options: ConcurrencyGateOptions);
    get isCounting(): boolean;
    limitQueues(limits: QueueLimits, tasks: Iterable<TaskView>): void;
    limitKeys(limits: KeyLimits): void;
    keysSeen(tasks: Iterable<TaskView>): void;
    update(view: TaskView): void;
    roomOfKey(key: string): number;
    holdsBack(holder: TaskId, { requirements, keys }: PendingTask): boolean;
    ofQueue(head: PendingTask): readonly Allowance[];
    ofKey(task: PendingTask, key: string): Allowance | undefined;
    take({ taskId }: PendingTask): readonly never[];
    takeUnknown(countMax: number): readonly TaskView[];
    learned(view: TaskView): void;
}
