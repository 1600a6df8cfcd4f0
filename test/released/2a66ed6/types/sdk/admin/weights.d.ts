import { type Layout } from '../../tasks/index.ts';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { type SlotShare } from '../query/slot-shares.ts';
export interface TenantWeight {
    readonly fairnessKey: string;
    readonly weight: number;
}
export interface ChangedWeight extends TenantWeight {
    readonly warnings: readonly string[];
}
export interface WeightOptions extends CallOptions {
    readonly by?: string | undefined;
}
export declare class TenantWeights {
    #private;
    constructor(connection: ReconnectingClient, layout: Layout);
    list(options?: CallOptions): Promise<readonly TenantWeight[]>;
    set(fairnessKey: string | number, weight: number, { by, ...options }?: WeightOptions): Promise<ChangedWeight>;
    remove(fairnessKey: string | number, { by, ...options }?: WeightOptions): Promise<boolean>;
    shares(options?: CallOptions): Promise<readonly SlotShare[]>;
}
