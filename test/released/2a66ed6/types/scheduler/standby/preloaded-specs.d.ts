import type { StoredSpec } from '../backlog/pending-task.ts';
import type { TaskView } from '../cluster/task-view.ts';
export declare const ADOPTED_PER_PASS = 2000;
export declare const NEWEST_ADOPTED = 10000;
export interface PreloadedTask {
    readonly view: TaskView;
    readonly spec: StoredSpec;
}
export declare class PreloadedSpecs {
    #private;
    get count(): number;
    get missing(): number;
    has(view: TaskView): boolean;
    isMissing(view: TaskView): boolean;
    reserve(view: TaskView): void;
    set(view: TaskView, spec: StoredSpec): void;
    delete(view: TaskView): StoredSpec | undefined;
    request(keys: readonly string[]): void;
    takeRequested(): readonly PreloadedTask[];
    takeSlice(): readonly PreloadedTask[];
}
export declare function sortByAge<T>(items: readonly T[], viewOf: (item: T) => TaskView): readonly T[];
