import { type KeyLimits } from './limit-key.ts';
import type { TaskView } from './task-view.ts';
export type QueueLimits = ReadonlyMap<string, number>;
export interface CountedFor {
    readonly queue: string;
    readonly keys: readonly string[];
}
export declare class TaskLoads {
    #private;
    get isCounting(): boolean;
    limitQueues(limits: QueueLimits, tasks: Iterable<TaskView>): void;
    isHeld(queue: string): boolean;
    limitKeys(limits: KeyLimits): void;
    keysSeen(tasks: Iterable<TaskView>): void;
    update(view: TaskView): void;
    rooms(): ReadonlyMap<string, number>;
    isPaused(queue: string): boolean;
    roomOfKey(key: string): number;
    takeFreed(): ReadonlySet<string> | "all";
    freeAll(): void;
    free(key: string): void;
    takeUnknown(countMax: number): readonly TaskView[];
    learned(view: TaskView): void;
}
