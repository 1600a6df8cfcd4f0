import type { Refusal } from './batch.ts';
import type { Chore } from './chore.ts';
import type { ClusterState, ClusterStateListener } from './cluster-state.ts';
import { FinishedTasks } from './finished-tasks.ts';
import type { KeyLimits } from './limit-key.ts';
import { PendingTask } from './pending-task.ts';
import { type Plan, type PlanLimits } from './placement.ts';
import { type QueueBacklog } from './queue-backlog.ts';
import { type QueueSurvey } from './queue-survey.ts';
import { QueueTally } from './queue-tally.ts';
import type { Reading } from './reading.ts';
import type { NewTask, RetryRecord, TaskId, TaskSpec, WorkerRecord } from './task.ts';
import { type QueueLimits } from './task-loads.ts';
import type { TaskRequirements } from './task-requirements.ts';
import { type Phase, type TaskView } from './task-view.ts';
import type { WorkerLoad } from './worker-load.ts';
import { type HeldBack } from './worker-loads.ts';
import type { WorkerView } from './worker-view.ts';
export type { Chore, QueueBacklog };
export interface TaskReading {
    readonly spec?: Reading<TaskSpec>;
    readonly retry?: Reading<RetryRecord>;
}
export interface SchedulerCounts {
    readonly unread: number;
    readonly ready: number;
    readonly served: number;
    readonly finished: number;
}
export declare class SchedulerState implements ClusterStateListener {
    #private;
    readonly finishedTasks: FinishedTasks;
    readonly submitted: QueueTally;
    constructor(cluster: ClusterState, now: number);
    get counts(): SchedulerCounts;
    get unfinished(): number;
    get queues(): readonly QueueBacklog[];
    survey(): readonly QueueSurvey[];
    readyWhere(suits: (requirements: TaskRequirements) => boolean): number;
    get dueAt(): number | undefined;
    get workerLoads(): Iterable<WorkerLoad>;
    plan(limits: PlanLimits, now: number): Plan;
    limitQueues(limits: QueueLimits): void;
    limitKeys(limits: KeyLimits): void;
    pauseHandlers(handlers: ReadonlySet<string>): void;
    takeUncounted(countMax: number): readonly PendingTask[];
    learnQueue(task: PendingTask, { spec }: TaskReading): void;
    release(taskId: TaskId, { part }: Refusal, until: number): void;
    beginSubmit(tasks: readonly NewTask[]): void;
    endSubmit(tasks: readonly NewTask[]): void;
    takeUnread(countMax: number, lookahead: number): readonly PendingTask[];
    learnTask(task: PendingTask, found: TaskReading): "learned" | "set aside";
    takeNewcomers(): readonly WorkerView[];
    learnWorker(worker: WorkerView, record: WorkerRecord): "new" | "known";
    holdBack(isHeldBack: HeldBack): void;
    takeChores(countMax: number): readonly Chore[];
    done({ kind, view }: Chore): void;
    sweep(): void;
    emptyFolders(): readonly string[];
    takeAssignedTwice(): readonly TaskId[];
    taskChanged(view: TaskView, before: Phase): void;
    specWritten(view: TaskView): void;
    retryWritten(view: TaskView): void;
    workerChanged(worker: WorkerView, what: "came" | "written" | "went" | "folder"): void;
    assignedTwice(view: TaskView): void;
}
