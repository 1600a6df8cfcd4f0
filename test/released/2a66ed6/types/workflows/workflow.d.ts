import { CodedError } from '../base/index.ts';
import type { TaskId } from '../tasks/index.ts';
export type StepName = string;
export interface Reference {
    readonly $from: string;
    readonly default?: unknown;
}
export interface Condition {
    readonly value: unknown;
    readonly equals?: unknown;
    readonly above?: number;
    readonly below?: number;
    readonly exists?: boolean;
}
export interface Step {
    readonly task: Readonly<Record<string, unknown>>;
    readonly after?: StepName | readonly StepName[];
    readonly run?: "succeeded" | "finished" | "failed" | "unsuccessful";
    readonly when?: Condition;
    readonly each?: unknown;
    readonly parallel?: number;
    readonly failuresMax?: number | string;
    readonly envFrom?: Readonly<Record<string, string>>;
    readonly output?: "json";
}
type TaskKeys = Partial<Record<Exclude<keyof Step, "after" | "run" | "when">, undefined>>;
export interface SleepStep extends Pick<Step, "after" | "run" | "when">, Readonly<TaskKeys> {
    readonly sleep: number | string;
    readonly signal?: undefined;
}
export interface SignalStep extends Pick<Step, "after" | "run" | "when">, Readonly<TaskKeys> {
    readonly signal: string | readonly string[];
    readonly timeout?: number | string;
    readonly sleep?: undefined;
}
export type WaitStep = SleepStep | SignalStep;
export type AnyStep = Step | WaitStep;
export interface TaskWorkflow extends Workflow {
    readonly steps: Readonly<Record<StepName, Step>>;
}
export interface Workflow {
    readonly steps: Readonly<Record<StepName, AnyStep>>;
    readonly onFailure?: "stop" | "cancel" | "continue";
    readonly result?: unknown;
    readonly version?: number;
}
export interface WorkflowRun {
    readonly workflow: Workflow;
    readonly input?: unknown;
    readonly resumes?: readonly RunId[];
}
export interface RunId {
    readonly taskId: TaskId;
    readonly redriven: number;
}
export declare class WorkflowError extends CodedError<{
    readonly code: "invalid_workflow";
}> {
}
export declare class StepError extends CodedError<{
    readonly code: "reference_missing" | "output_truncated" | "output_invalid" | "value_invalid" | "no_list" | "too_wide";
}> {
}
export declare function invalidWorkflow(message: string): WorkflowError;
export declare function isCleanupStep({ run }: AnyStep): boolean;
export declare function isRecord(value: unknown): value is Readonly<Record<string, unknown>>;
export declare const FORMAT_VERSION = 2;
export declare const STEPS_MAX = 1000;
export declare const ITEMS_MAX = 10000;
export declare const PARALLEL_DEFAULT = 100;
export declare const NAME: RegExp;
export declare const NAME_RULE = "1 to 64 letters, digits, \"_\" and \"-\"";
export {};
