import { type RateLimits, type RateUsage, type TaskRequirements } from '../../tasks/index.ts';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { BlockedTasks } from './blocked-tasks.ts';
import { type Allowance, type Gate } from './gate.ts';
import type { Reservations } from './reservations.ts';
import { type Charge, TokenBuckets } from './token-buckets.ts';
export interface RateGateOptions {
    readonly blocked: BlockedTasks;
    readonly reservations: Reservations;
    readonly now: number;
}
export declare class RateGate implements Gate {
    #private;
    readonly buckets: TokenBuckets;
    constructor(options: RateGateOptions);
    beginRestore(): void;
    endRestore(): void;
    setLimits(limits: RateLimits): void;
    setHold(key: string, until: number | undefined): void;
    restore(bucketId: string, usage: RateUsage, now: number): void;
    wake(now: number): void;
    isLimited(requirements: TaskRequirements): boolean;
    ofQueue(head: PendingTask): readonly Allowance[];
    ofKey(task: PendingTask, key: string): Allowance | undefined;
    take(task: PendingTask): readonly Charge[];
    settle(charge: Charge, now: number): void;
    refund(charge: Charge): void;
}
