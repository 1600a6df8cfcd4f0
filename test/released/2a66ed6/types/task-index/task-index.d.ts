import { type RetryRecord, type TaskId, type TaskSpec, type TaskStatus } from '../tasks/index.ts';
import type { IndexFilter } from './index-filter.ts';
import { IndexRows } from './index-rows.ts';
import { Rates } from './rates.ts';
import { TaskStatistics } from './statistics/task-statistics.ts';
import { type IndexedState, type IndexedTask, type WorkerPlace } from './task-row.ts';
import { type UnreadTask } from './unread-rows.ts';
export interface IndexPage {
    readonly tasks: readonly IndexedTask[];
    readonly next?: TaskId;
}
export declare class TaskIndex {
    #private;
    readonly rows: IndexRows;
    readonly rates: Rates;
    readonly statistics: TaskStatistics;
    version: number;
    constructor({ tasksMax }?: {
        readonly tasksMax?: number | undefined;
    });
    get size(): number;
    get unreadTasks(): number;
    countSuspects(): number;
    has(taskId: TaskId): boolean;
    stateOf(taskId: TaskId): IndexedState | undefined;
    submitted(taskId: TaskId): void;
    assigned(taskId: TaskId, worker: WorkerPlace, since: number): void;
    released(taskId: TaskId): void;
    triedBefore(taskId: TaskId): void;
    reopened(taskId: TaskId): void;
    rewritten(taskId: TaskId): void;
    endedSomehow(taskId: TaskId): void;
    ended(taskId: TaskId, status: TaskStatus): void;
    learnStatus(taskId: TaskId, status: TaskStatus): void;
    learnSpec(taskId: TaskId, spec: TaskSpec | undefined, rerunAt?: number): void;
    learnRetry(taskId: TaskId, record: RetryRecord | undefined): void;
    learnRelease(workerId: string, release: string): void;
    takeUnread(limit: number): readonly UnreadTask[];
    putBack(tasks: readonly UnreadTask[]): void;
    startComparison(names?: readonly string[]): void;
    confirm(taskId: TaskId, listedAs: "open" | "ended"): boolean;
    endComparison(): void;
    suspect(rerunIn: readonly string[]): void;
    recheck(limit: number): number;
    running(): readonly TaskId[];
    get(taskId: TaskId): IndexedTask | undefined;
    page(filter: IndexFilter, { limit, before }: {
        readonly limit: number;
        readonly before?: TaskId | undefined;
    }): IndexPage;
    ids(filter: IndexFilter, limit?: number): readonly TaskId[];
    listOriginals(filter: IndexFilter): readonly TaskId[];
    possibleChildren(filter: IndexFilter): readonly TaskId[];
    completeTo(filter: IndexFilter): number | undefined;
    count(filter: IndexFilter): number;
}
