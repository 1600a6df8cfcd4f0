import type { TaskId, TaskStatus } from '../tasks/index.ts';
import { type AnyStep, type Step, StepError } from './workflow.ts';
export type SkipReason = "condition" | "not_needed" | "upstream_failed" | "stopped";
export declare const SKIP_MESSAGES: Readonly<Record<SkipReason, string>>;
export interface StepResult {
    readonly result?: unknown;
    readonly truncated?: readonly string[];
}
export type StepOutcome = (StepResult & {
    readonly kind: "succeeded";
    readonly diagnostics?: Diagnostics | undefined;
}) | {
    readonly kind: "failed";
    readonly started: boolean;
    readonly diagnostics?: Diagnostics | undefined;
} | {
    readonly kind: "skipped";
    readonly why: SkipReason;
};
export interface Diagnostics {
    readonly cancelled?: boolean;
    readonly taskId?: TaskId | undefined;
    readonly exitCode?: number | undefined;
    readonly stdout?: string | undefined;
    readonly stderr?: string | undefined;
    readonly error?: string | undefined;
}
export declare const STATUS_FIELDS: readonly [
    "outcome",
    "exitCode",
    "stdout",
    "stderr",
    "error",
    "taskId"
];
export declare function isUnsuccessful(outcome: StepOutcome): boolean;
export declare function toStepStatus(outcome: StepOutcome): Readonly<Record<(typeof STATUS_FIELDS)[number], unknown>>;
export declare function toDiagnostics(step: Step, taskId: TaskId, { outcome, result, error }: TaskStatus): Diagnostics;
export declare function isCommandStep({ task }: AnyStep): boolean;
export declare function isFanOutTask({ task }: AnyStep): boolean;
export declare function toStepResult(step: Step, result: unknown): StepResult;
export declare function truncatedOutput(problem: string): StepError;
export declare function isFullTail(text: string): boolean;
