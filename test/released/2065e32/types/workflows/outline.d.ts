import type { Outcome, TaskId } from '../tasks/index.ts';
import { type SkipReason } from './course.ts';
import type { StepName, Workflow } from './workflow.ts';
export interface PartSeen {
    readonly taskId: TaskId;
    readonly step: StepName;
    readonly item?: string | undefined;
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
    readonly tasks: Readonly<Partial<Record<PartSeen["state"], number>>>;
    readonly taskId?: TaskId;
    readonly attempts?: number;
    readonly startedAt?: number;
    readonly finishedAt?: number;
    readonly message?: string;
}
export interface OutlineParts {
    readonly workflow: Workflow;
    readonly run: "unfinished" | "succeeded" | "failed";
    readonly parts: Iterable<PartSeen>;
}
export declare function outlineOf({ workflow, run, parts }: OutlineParts): readonly StepSummary[];
