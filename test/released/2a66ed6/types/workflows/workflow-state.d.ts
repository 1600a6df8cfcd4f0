import type { ScheduleTick } from '../tasks/index.ts';
import { type Dependencies } from './dependencies.ts';
import type { Scope } from './reference.ts';
import { type SkipReason, type StepOutcome } from './step-outcome.ts';
import { type AnyStep, StepError, type StepName, type WorkflowRun } from './workflow.ts';
export interface ReadyStep {
    readonly name: StepName;
    readonly step: AnyStep;
    readonly skip?: SkipReason | undefined;
    readonly error?: StepError;
}
export declare class WorkflowState {
    #private;
    readonly dependencies: Dependencies;
    readonly scope: Scope;
    constructor({ workflow, input }: WorkflowRun, tick?: ScheduleTick);
    get isHalted(): boolean;
    get outcomes(): ReadonlyMap<StepName, StepOutcome>;
    takeReady(): readonly ReadyStep[];
    finish(name: StepName, outcome: StepOutcome): void;
    halt(): void;
}
export declare function findSkipReason({ run }: AnyStep, outcomes: readonly StepOutcome[]): SkipReason | undefined;
