import { type Coordination } from '../../client/index.ts';
import type { SafetyOptions } from '../contenders/contender.ts';
import { type WaitOptions } from '../recipe/waiting.ts';
import { QueueItem } from './queue-item.ts';
import { type QueueItemView, type QueueStats } from './queue-report.ts';
export declare const ITEM_BYTES_MAX = 1000000;
export interface QueueOptions extends SafetyOptions {
    readonly path: string;
    readonly limit?: number | undefined;
    readonly whenFull?: "refuse" | "wait";
    readonly consumer?: string;
}
export interface PutOptions extends WaitOptions {
    readonly priority?: number | undefined;
    readonly delayMs?: number | undefined;
}
export declare class Queue {
    #private;
    constructor(client: Coordination, options: QueueOptions);
    get path(): string;
    put(data: Uint8Array, options?: PutOptions): Promise<void>;
    putMany(items: readonly Uint8Array[], options?: PutOptions): Promise<void>;
    take(options?: WaitOptions): Promise<QueueItem>;
    stats(options?: WaitOptions): Promise<QueueStats>;
    list({ count, ...options }?: WaitOptions & {
        readonly count?: number;
    }): Promise<readonly QueueItemView[]>;
    stop(): Promise<void>;
}
