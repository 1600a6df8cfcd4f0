import type { Cancellation, TaskId, TaskSpec } from '../../tasks/index.ts';
import { type TaskView } from '../cluster/task-view.ts';
export interface FinishedLink {
    readonly taskId: TaskId;
    readonly parent: TaskId;
    readonly retriedZxid: number;
}
export interface CancellationsOptions {
    readonly find: (taskId: TaskId) => TaskView | undefined;
    readonly isOverdue: (view: TaskView) => boolean;
}
export declare class Cancellations {
    #private;
    constructor({ find, isOverdue }: CancellationsOptions);
    learnSpec(taskId: TaskId, { parent, attached, cleanUp }: TaskSpec): void;
    needsLink(taskId: TaskId): boolean;
    learnLink(link: FinishedLink): void;
    listAncestors(taskId: TaskId): readonly TaskId[];
    taskChanged(view: TaskView): void;
    check(taskId: TaskId): void;
    takeUnchecked(countMax: number): readonly TaskId[];
    endCheck(cancelled: ReadonlySet<TaskId>): void;
    holdBack(taskId: TaskId): boolean;
    takeReleased(): readonly TaskView[];
    listReached(parent: TaskId, { cascade, force }: Cancellation, finishedZxid?: number): readonly TaskId[];
}
