import type { Coordination } from '../../client/index.ts';
import { type WaitOptions } from '../recipe/waiting.ts';
export type DoubleBarrierState = "outside" | "entering" | "inside" | "leaving";
export interface DoubleBarrierOptions {
    readonly path: string;
    readonly members: number;
    readonly data?: Uint8Array;
}
export declare class DoubleBarrier {
    #private;
    constructor(client: Coordination, options: DoubleBarrierOptions);
    get state(): DoubleBarrierState;
    get path(): string;
    enter(options?: WaitOptions): Promise<void>;
    leave(options?: WaitOptions): Promise<void>;
    stop(): Promise<void>;
}
