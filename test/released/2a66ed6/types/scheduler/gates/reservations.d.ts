import { type RateBucket, type RateTarget } from '../../tasks/index.ts';
import { type PendingTask } from '../backlog/pending-task.ts';
import type { BlockedTasks } from './blocked-tasks.ts';
import { type Allowance, type Gate } from './gate.ts';
export interface Setback {
    readonly by: string;
    readonly waitMs?: number | undefined;
}
export interface Turn {
    readonly task: PendingTask;
    readonly sequence: number;
}
export interface ReservationsOptions {
    readonly canStart: (task: PendingTask) => boolean;
    readonly dependsOn: (task: PendingTask, other: PendingTask) => boolean;
    readonly blocked: BlockedTasks;
}
export declare class Reservations {
    #private;
    constructor(options: ReservationsOptions);
    get dueAt(): number | undefined;
    toTurn(task: PendingTask): Turn | undefined;
    wake(now: number): void;
    noteSetback(task: PendingTask, { by, waitMs }: Setback): void;
    noteNoWorker(task: PendingTask, wasOvertaken: (reservation: Turn) => boolean): void;
    remove(task: PendingTask): void;
    countSlots(task: PendingTask, { kind, name }: RateTarget, gate: Gate): number;
    countTokens(task: PendingTask, bucket: RateBucket, gate: Gate): number;
    toWait(task: PendingTask, target: RateTarget): Pick<Allowance, "waitMs" | "reservedFor">;
}
