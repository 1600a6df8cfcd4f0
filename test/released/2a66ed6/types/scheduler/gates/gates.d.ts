import type { TaskId } from '../../tasks/index.ts';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import type { TaskView } from '../cluster/task-view.ts';
import { BlockedTasks } from './blocked-tasks.ts';
import { ConcurrencyGate } from './concurrency-gate.ts';
import { type Allowance, type KeyBlock } from './gate.ts';
import { PauseGate } from './pause-gate.ts';
import { RateGate } from './rate-gate.ts';
import { Reservations } from './reservations.ts';
import { SerialGate } from './serial-gate.ts';
import type { Charge } from './token-buckets.ts';
export interface GatesOptions {
    readonly now: number;
    readonly findView: (taskId: TaskId) => TaskView | undefined;
    readonly isServed: (task: PendingTask) => boolean;
    readonly mayWaitForParents: (task: PendingTask) => boolean;
    readonly listAncestors: (taskId: TaskId) => readonly TaskId[];
}
export declare class Gates {
    #private;
    readonly blocked: BlockedTasks;
    readonly pauses: PauseGate;
    readonly serial: SerialGate;
    readonly concurrency: ConcurrencyGate;
    readonly rates: RateGate;
    readonly reservations: Reservations;
    constructor({ now, findView, isServed, mayWaitForParents, listAncestors }: GatesOptions);
    get dueAt(): number;
    wake(now: number): void;
    ofQueue(head: PendingTask): readonly Allowance[];
    ofKeys(task: PendingTask): readonly Allowance[];
    findQueueBlock(head: PendingTask): Allowance | undefined;
    findKeyBlock(task: PendingTask): KeyBlock | undefined;
    blockQueue(readyQueue: ReadyQueue, block: Allowance): void;
    park(readyQueue: ReadyQueue, block: KeyBlock): void;
    take(task: PendingTask): readonly Charge[];
}
