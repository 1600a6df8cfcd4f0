import type { TaskId } from '../tasks/index.ts';
import type { IndexRows } from './index-rows.ts';
export interface UnreadTask {
    readonly taskId: TaskId;
    readonly parts: readonly UnreadPart[];
}
export type UnreadPart = "spec" | "status" | "retry";
export declare class UnreadRows {
    #private;
    constructor(rows: IndexRows);
    get count(): number;
    has(row: number, part: UnreadPart): boolean;
    add(row: number, part: UnreadPart): void;
    keepOnly(row: number, part: UnreadPart): void;
    remove(row: number): void;
    touch(row: number): void;
    isTaken(row: number): boolean;
    take(limit: number): readonly UnreadTask[];
}
