import type { Coordination, RequestOptions, TransactionPart } from '../client/index.ts';
import type { Refusal } from '../tasks/index.ts';
export declare const ITEM_BYTES_MAX = 1000000;
export declare const REQUESTS_IN_FLIGHT = 4;
export interface MultiWrite<T> {
    readonly items: readonly T[];
    toParts(item: T): readonly TransactionPart[];
    readonly prefix?: readonly TransactionPart[];
    readonly ordered?: boolean;
    readonly skipsWhenFull?: boolean;
}
export declare function writeMulti<T>(client: Coordination, batch: MultiWrite<T>, options?: RequestOptions): Promise<readonly (Refusal | undefined)[]>;
export declare function writeOne(client: Coordination, parts: readonly TransactionPart[], options?: RequestOptions): Promise<Refusal | undefined>;
export declare function failedMultiPart(error: unknown): {
    readonly code: string;
    readonly failedPart: number;
} | undefined;
export declare function measureParts(client: Coordination, parts: readonly TransactionPart[]): number;
export declare function countFitting(client: Coordination, parts: readonly TransactionPart[]): number;
export declare function takeFitting(client: Coordination, parts: readonly TransactionPart[]): readonly TransactionPart[];
