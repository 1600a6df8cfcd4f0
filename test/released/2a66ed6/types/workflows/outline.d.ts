import type { JournalEntry, Outcome, Tags, TaskError, TaskId, TaskStatus } from '../tasks/index.ts';
import { type SkipReason, type StepOutcome } from './step-outcome.ts';
import type { StepName, Workflow } from './workflow.ts';
export interface ChildTask {
    readonly taskId: TaskId;
    readonly tags: Tags | undefined;
    readonly state: "waiting" | "running" | Outcome;
    readonly submittedAt: number;
    readonly attempts?: number | undefined;
    readonly startedAt?: number | undefined;
    readonly finishedAt?: number | undefined;
    readonly message?: string | undefined;
}
export interface StepSummary {
    readonly name: StepName;
    readonly after: readonly StepName[];
    readonly state: "open" | "waiting" | "running" | "succeeded" | "failed" | "skipped";
    readonly why?: SkipReason;
    readonly tasks: Readonly<Partial<Record<ChildTask["state"], number>>>;
    readonly taskId?: TaskId;
    readonly attempts?: number;
    readonly startedAt?: number;
    readonly finishedAt?: number;
    readonly message?: string;
    readonly wakeAt?: number;
    readonly signals?: readonly string[];
}
export interface OutlineOptions {
    readonly workflow: Workflow;
    readonly status: Pick<TaskStatus, "outcome" | "error"> | undefined;
    readonly children: Iterable<ChildTask>;
    readonly entries?: readonly JournalEntry[];
}
type StepRecords = NonNullable<TaskError["steps"]>;
export declare function summarizeSteps({ workflow, status, children, entries }: OutlineOptions): readonly StepSummary[];
export declare function toStepRecords(outcomes: ReadonlyMap<StepName, StepOutcome>, errors: ReadonlyMap<StepName, string>): StepRecords;
export {};
