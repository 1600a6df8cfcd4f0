import type { Interned } from './interned.ts';
declare const DIMENSIONS: readonly [
    "state",
    "kind",
    "worker",
    "cause"
];
export type Dimension = (typeof DIMENSIONS)[number];
export type Cell = Readonly<Record<Dimension, number>>;
export declare const NO_CELL = 0;
export declare class TaskCells {
    #private;
    state: Uint16Array<ArrayBuffer>;
    kind: Uint16Array<ArrayBuffer>;
    worker: Uint16Array<ArrayBuffer>;
    cause: Uint16Array<ArrayBuffer>;
    tasks: Uint32Array<ArrayBuffer>;
    get size(): number;
    at(cell: number): Cell;
    move(from: number, change: Partial<Cell>): number;
    fitting(fitting: Partial<Readonly<Record<Dimension, Uint8Array | undefined>>>): Uint8Array;
    among(marks: Uint8Array): Uint32Array;
    tasksBy(dimension: Dimension, marks?: Uint8Array): Uint32Array;
    renumber(tables: Partial<Readonly<Record<Dimension, Pick<Interned<unknown>, "keepOnly">>>>): void;
}
export {};
