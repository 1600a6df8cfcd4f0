import type { Coordination, RequestOptions, TransactionPart } from '../client/index.ts';
export declare const BATCHES_IN_FLIGHT = 4;
export interface Refusal {
    readonly code: string;
    readonly part: number;
}
export interface Batch<T> {
    readonly items: readonly T[];
    partsOf(item: T): readonly TransactionPart[];
    readonly prefix?: readonly TransactionPart[];
}
export declare function writeBatch<T>(client: Coordination, batch: Batch<T>, options?: RequestOptions): Promise<readonly (Refusal | undefined)[]>;
export declare function factsOf(error: unknown): {
    readonly code: string;
    readonly failedPart: number;
} | undefined;
