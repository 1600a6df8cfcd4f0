import type { TaskId } from '../records/task-id.ts';
export interface KeyHold {
    readonly key: string;
    readonly until: number;
}
export declare function bucketOfName(name: string): string;
export declare function escapeName(text: string): string;
export declare function unescapeName(name: string): string;
export declare function toHoldPath({ key, until }: KeyHold, taskId: TaskId): string;
export declare function parseHoldName(name: string): KeyHold | undefined;
export declare function findNamedKeys(requested: string, keys?: readonly string[]): readonly string[];
