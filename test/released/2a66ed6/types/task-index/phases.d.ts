import type { IndexRows } from './index-rows.ts';
import type { RowTest } from './row-selection.ts';
import type { TaskColumns } from './task-columns.ts';
export declare const PHASES: readonly [
    "ready",
    "delayed",
    "retrying",
    "sleeping"
];
export type Phase = (typeof PHASES)[number];
export declare function phaseAt({ at, attempts, suspended }: TaskColumns, row: number, now: number): number;
export declare function inPhases({ columns, cells: { state } }: IndexRows, phases: readonly Phase[], now: number): RowTest;
