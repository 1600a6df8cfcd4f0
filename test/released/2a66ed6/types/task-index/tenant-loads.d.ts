import type { IndexFilter } from './index-filter.ts';
import { type IndexRows } from './index-rows.ts';
export interface TenantLoad {
    readonly fairnessKey?: string;
    readonly running: number;
    readonly ready: number;
}
export interface TenantLoads {
    readonly tenants: readonly TenantLoad[];
    readonly others: Omit<TenantLoad, "fairnessKey">;
}
export declare function countTenants(rows: IndexRows, filter: IndexFilter, now: number): TenantLoads;
