import type { PendingTask } from '../backlog/pending-task.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import { type Allowance, type Gate, type KeyBlock } from './gate.ts';
import { type IsRunnable, KeyLine } from './key-line.ts';
export declare class BlockedTasks {
    #private;
    constructor(isRunnable: IsRunnable);
    get dueAt(): number;
    wake(now: number): void;
    addQueue(readyQueue: ReadyQueue, { name, waitMs }: Allowance): void;
    removeQueue(readyQueue: ReadyQueue): void;
    add(task: PendingTask, readyQueue: ReadyQueue, { gate, allowance }: KeyBlock): void;
    remove(task: PendingTask): void;
    findLine(gate: Gate, key: string): KeyLine | undefined;
    lines(): Iterable<KeyLine>;
    open(name: string): void;
    openAllQueues(): void;
    openAllKeys(): void;
    release(): void;
}
