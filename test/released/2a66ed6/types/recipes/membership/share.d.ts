import type { LossReason } from '../contenders/contender.ts';
import type { Lease } from '../contenders/lease.ts';
export type ShareState = "held" | "lost" | "released";
export type ShareLoss = LossReason | "overdue";
export interface Share {
    readonly name: string;
    readonly path: string;
    readonly fence: number;
    readonly state: ShareState;
    readonly revoked: AbortSignal;
    readonly signal: AbortSignal;
    release(): Promise<void>;
}
export interface HeldShareOptions {
    readonly name: string;
    readonly lease: Lease;
    readonly onLost: (share: HeldShare, reason: ShareLoss) => void;
    readonly onReleased: (share: HeldShare) => void;
}
export declare class HeldShare implements Share {
    #private;
    readonly name: string;
    readonly path: string;
    readonly fence: number;
    readonly revoked: AbortSignal;
    readonly signal: AbortSignal;
    constructor(options: HeldShareOptions);
    get state(): ShareState;
    revoke(handOverMs: number): void;
    lose(reason: ShareLoss): void;
    release(): Promise<void>;
}
