import { type IndexRows } from './index-rows.ts';
export interface KeyLoad {
    readonly key: string;
    readonly running: number;
    readonly ready: number;
}
export interface KeyLoads {
    readonly keys: readonly KeyLoad[];
    readonly uncounted: number;
}
export declare function countKeyLoads(rows: IndexRows, now: number): KeyLoads;
