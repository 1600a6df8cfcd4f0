import type { Cancellation, CancellationRequest, TaskId, TaskStatus } from './task.ts';
export type Canceller = (typeof CANCELLERS)[number];
declare const CANCELLERS: readonly [
    "operator",
    "handler",
    "parent",
    "deadline",
    "replacement"
];
export declare const DEADLINE_EXCEEDED = "deadline_exceeded";
export declare function toCascadeReason(parent: TaskId): string;
export declare function toHaltReason(workflow: TaskId): string;
export declare function decodeCanceller({ source, by, reason, replacedBy }: CancellationRequest): Canceller;
export declare function findCanceller({ outcome, error, cancellation }: TaskStatus): Canceller | undefined;
export declare function isSettledChild(status: TaskStatus): boolean;
export declare function buildCancellation(canceller: Canceller, { source: _, ...details }: Cancellation): Cancellation;
export {};
