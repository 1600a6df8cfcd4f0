import { type TaskError, type TaskId, type TaskSpec } from '../tasks/index.ts';
import { type Cause } from './cause.ts';
import { Interned } from './interned.ts';
import { RowTexts } from './row-texts.ts';
import { type Cell, TaskCells } from './task-cells.ts';
import { TaskColumns } from './task-columns.ts';
import { type IndexedState, type IndexedTask, type TaskKind, type WorkerPlace } from './task-row.ts';
export declare const OTHER_KEYS: readonly string[];
export declare const OTHER_TENANTS = "";
export interface CellValues {
    readonly state: IndexedState;
    readonly kind: TaskKind | undefined;
    readonly worker: WorkerPlace | undefined;
    readonly cause: Cause | undefined;
}
export declare class IndexRows {
    #private;
    columns: TaskColumns;
    readonly cells: TaskCells;
    readonly kinds: Interned<TaskKind>;
    readonly workers: Interned<WorkerPlace>;
    readonly releases: Map<string, string>;
    readonly causes: Interned<Cause>;
    readonly keys: Interned<readonly string[]>;
    readonly tenants: Interned<string>;
    readonly signals: Interned<readonly string[]>;
    readonly tags: RowTexts;
    readonly payloads: RowTexts;
    get tasks(): number;
    get length(): number;
    find(taskId: TaskId): number;
    findOrAdd(taskId: TaskId): {
        readonly row: number;
        readonly how: "found" | "added";
    };
    stateAt(row: number): number;
    valuesAt(row: number): CellValues;
    change(row: number, change: Partial<Cell>): void;
    learnTexts(row: number, spec: TaskSpec): void;
    learnKeys(row: number, { keys, fairnessKey }: Pick<TaskSpec, "keys" | "fairnessKey">): void;
    learnSignals(row: number, names: readonly string[]): void;
    dropKeys(row: number): void;
    causeOf(error: TaskError): number;
    workerOf({ workerId, host, release }: Partial<WorkerPlace>): number;
    releaseOf({ workerId, release }: WorkerPlace): string | undefined;
    remove(row: number): void;
    compact(): void;
    oldestFirst(): Uint32Array;
    idOf(row: number): TaskId;
    bucketAt(row: number): number;
    timeOf(row: number): number;
    taskAt(row: number): IndexedTask;
}
