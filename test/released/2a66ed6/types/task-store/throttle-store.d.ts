import type { Coordination, RequestOptions } from '../client/index.ts';
import { type KeyHold, type Layout, type RateUsage } from '../tasks/index.ts';
export interface StoredHold extends KeyHold {
    readonly path: string;
}
export declare function releaseHolds(client: Coordination, holds: readonly StoredHold[], options?: RequestOptions): Promise<void>;
export declare class ThrottleReader {
    #private;
    constructor(client: Coordination, layout: Layout, options?: RequestOptions);
    readHolds(keys?: ReadonlySet<string>): Promise<readonly StoredHold[]>;
    listBuckets(): Promise<readonly string[]>;
    readUsage(bucketIds: readonly string[]): Promise<readonly (RateUsage | undefined)[]>;
}
