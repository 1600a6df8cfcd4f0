import { type Scope } from './reference.ts';
import type { Condition, Step, StepName, Workflow } from './workflow.ts';
export type SkipReason = "condition" | "not_needed" | "upstream_failed" | "stopped";
export type StepEnd = {
    readonly kind: "succeeded";
    readonly result?: unknown;
} | {
    readonly kind: "failed";
} | {
    readonly kind: "skipped";
    readonly why: SkipReason;
};
export interface Turn {
    readonly name: StepName;
    readonly step: Step;
    readonly is: "run" | SkipReason;
}
export declare class Course {
    #private;
    constructor(workflow: Workflow, input: unknown);
    get isHalted(): boolean;
    get ended(): number;
    get scope(): Scope;
    endOf(name: StepName): StepEnd | undefined;
    next(): readonly Turn[];
    end(name: StepName, end: StepEnd): void;
    halt(): void;
}
export declare function isBad(end: StepEnd): boolean;
export declare function holds({ value, equals, above, below, exists }: Condition, scope: Scope): boolean;
