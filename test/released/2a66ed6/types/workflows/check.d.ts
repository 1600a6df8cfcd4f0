import { type Workflow, type WorkflowRun } from './workflow.ts';
export declare function checkRun(payload: unknown): WorkflowRun;
export declare function checkWorkflow(value: unknown): Workflow;
