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
    readonly run?: "succeeded" | "finished" | "failed";
    readonly when?: Condition;
    readonly each?: unknown;
    readonly parallel?: number;
    readonly failuresMax?: number | string;
    readonly envFrom?: Readonly<Record<string, string>>;
}
export interface Workflow {
    readonly steps: Readonly<Record<StepName, Step>>;
    readonly onFailure?: "stop" | "cancel" | "continue";
    readonly result?: unknown;
}
export interface WorkflowRun {
    readonly workflow: Workflow;
    readonly input?: unknown;
}
export declare const STEPS_MAX = 1000;
export declare const ITEMS_MAX = 10000;
export declare const PARALLEL_DEFAULT = 100;
export declare const NAME: RegExp;
export declare const NAME_RULE = "letters, digits, \"_\" and \"-\", at most 64";
