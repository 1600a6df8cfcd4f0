import { type TaskId, type TaskSpec } from '../../tasks/index.ts';
import { type Phase, type TaskView } from '../cluster/task-view.ts';
import type { CensusRecords } from '../statistics/task-census.ts';
interface TakeOptions {
    readonly countMax: number;
    readonly archivedZxid: number | undefined;
}
export declare class ExpiringTasks {
    #private;
    constructor(find: (taskId: TaskId) => TaskView | undefined);
    get dueAt(): number | undefined;
    learnSpec(view: TaskView, spec: TaskSpec): void;
    needsStatus(view: TaskView): boolean;
    learn(view: TaskView, { spec, status }: CensusRecords, keepUntil: number): void;
    taskChanged(view: TaskView, before: Phase): void;
    take(now: number, { countMax, archivedZxid }: TakeOptions): readonly TaskView[];
    keepFor(view: TaskView, readers: readonly TaskId[]): boolean;
}
export {};
