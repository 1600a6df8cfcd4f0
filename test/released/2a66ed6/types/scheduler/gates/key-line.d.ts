import type { PendingTask } from '../backlog/pending-task.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import { FairQueue } from '../fairness/fair-queue.ts';
import { type Allowance, type Gate } from './gate.ts';
export type IsRunnable = (task: PendingTask) => boolean;
declare class Section extends FairQueue {
    readonly readyQueue: ReadyQueue;
    released: PendingTask | undefined;
    constructor(line: KeyLine, readyQueue: ReadyQueue);
    get needsRelease(): boolean;
}
export declare class KeyLine {
    #private;
    readonly gate: Gate;
    readonly key: string;
    dueAt: number;
    code: Allowance["code"];
    constructor(gate: Gate, { name, code }: Allowance, isRunnable: IsRunnable);
    get isEmpty(): boolean;
    get first(): PendingTask | undefined;
    get hasUnequalCosts(): boolean;
    has({ stage, line }: PendingTask): boolean;
    isBehindReleased(task: PendingTask): boolean;
    sections(): Iterable<Pick<Section, "readyQueue" | "size">>;
    add(task: PendingTask, readyQueue: ReadyQueue): void;
    remove(task: PendingTask): boolean;
    reset(): void;
    release(): Allowance | undefined;
}
export {};
