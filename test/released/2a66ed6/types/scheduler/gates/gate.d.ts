import type { WaitingReason } from '../../tasks/index.ts';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { Charge } from './token-buckets.ts';
export interface Allowance {
    readonly code: WaitingReason["code"];
    readonly name: string;
    readonly room: number;
    readonly cost: number;
    readonly waitMs?: number | undefined;
    readonly isContended: boolean;
    readonly reservedFor?: readonly PendingTask[];
}
export interface Gate {
    ofQueue?(head: PendingTask): readonly Allowance[];
    ofKey?(task: PendingTask, key: string): Allowance | undefined;
    findNext?(key: string): PendingTask | undefined;
    wake?(now: number): void;
    take?(task: PendingTask): readonly Charge[];
}
export interface KeyBlock {
    readonly gate: Gate;
    readonly allowance: Allowance;
}
export declare const RECHECK_MS = 1000;
export declare const NONE: readonly never[];
export declare function isBlocking({ room, cost }: Allowance, promised?: number): boolean;
export declare function toClosed(code: Allowance["code"], name: string, waitMs?: number): Allowance;
