import type { IndexRows } from './index-rows.ts';
export interface Place {
    readonly host?: string;
    readonly release?: string;
    readonly queue?: string;
}
export declare class PlaceCounts {
    #private;
    constructor(rows: IndexRows, cells: readonly number[], tasks: Uint32Array);
    apartFrom(successes: PlaceCounts | undefined): Place;
}
