import { type Layout } from '../tasks/index.ts';
import type { PartSeen, StepSummary, Workflow } from '../workflows/index.ts';
import type { CallOptions } from './call.ts';
import type { Link } from './link.ts';
import type { RetryOptions, TaskHandle, TaskReport } from './task-handle.ts';
import type { ListOptions, TaskPage } from './task-list.ts';
import type { SubmitHandlerOptions } from './task-request.ts';
export type SubmitWorkflowOptions = Omit<SubmitHandlerOptions, "retries" | "backoffMs" | "backoffMaxMs" | "repeat">;
export interface WorkflowReport {
    readonly name: string;
    readonly task: TaskReport;
    readonly steps: readonly StepSummary[];
}
export interface RetryWorkflowOptions extends RetryOptions {
    readonly from?: string | undefined;
}
export interface WorkflowsParts {
    readonly link: Link;
    readonly layout: Layout;
    readonly submit: (handler: string, payload: unknown, options: SubmitHandlerOptions) => Promise<TaskHandle>;
    readonly task: (taskId: string) => TaskHandle;
    readonly list: (options: ListOptions & CallOptions) => Promise<TaskPage>;
}
export declare class Workflows {
    #private;
    constructor(parts: WorkflowsParts);
    submit(name: string, workflow: Workflow, input?: unknown, options?: SubmitWorkflowOptions): Promise<TaskHandle>;
    get(taskId: string, options?: CallOptions): Promise<WorkflowReport>;
    retry(taskId: string, { from, ...options }?: RetryWorkflowOptions): Promise<void>;
}
export declare function workflowReportOf(task: TaskReport, partsOf: () => Iterable<PartSeen> | Promise<Iterable<PartSeen>>): Promise<WorkflowReport>;
export declare function checkedWorkflow(name: string, workflow: unknown): Promise<Workflow>;
