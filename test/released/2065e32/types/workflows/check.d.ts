import { CodedError } from '../base/index.ts';
import { type Workflow, type WorkflowRun } from './workflow.ts';
export declare class WorkflowError extends CodedError<{
    readonly code: "invalid_workflow";
}> {
}
export declare function checkRun(payload: unknown): WorkflowRun;
export declare function checkWorkflow(value: unknown): Workflow;
