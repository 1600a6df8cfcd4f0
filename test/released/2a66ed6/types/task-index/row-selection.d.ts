export type RowTest = (block: Uint32Array) => Uint32Array;
export declare class RowSelection {
    #private;
    constructor(order: Uint32Array, tests: readonly RowTest[]);
    where(test: RowTest): RowSelection;
    oldestFirst(): Generator<Uint32Array>;
    newest(limit: number): readonly number[];
    count(): number;
}
export interface RowSpan {
    readonly from: number;
    readonly to: number;
}
export declare function splitIntoSpans(rows: number): Generator<RowSpan>;
export declare function withValue(column: Uint8Array | Uint16Array | Uint32Array, fitting: Uint8Array): RowTest;
export declare function withinRange(column: Float64Array, [least, most]: readonly [
    number,
    number
]): RowTest;
export declare function markedIn(marks: Uint8Array): RowTest;
