import { type Layout, type TaskId } from '../../tasks/index.ts';
import type { ChildTask, StepSummary, Workflow } from '../../workflows/index.ts';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import type { RetryOption } from '../options/submit-options.ts';
import type { ListOptions, TaskPage } from '../query/task-list.ts';
import type { DurableTaskHandle, RetryOptions, TaskReport, TaskSteps } from '../results/task-handle.ts';
import type { SubmitHandlerOptions } from '../submit/task-request.ts';
import type { CheckedSteps, WorkflowDefinition, WorkflowInput } from './workflow-definition.ts';
export type SubmitWorkflowOptions = Omit<SubmitHandlerOptions, RetryOption>;
export interface WorkflowReport {
    readonly name: string;
    readonly task: TaskReport;
    readonly steps: readonly StepSummary[];
}
export interface RetryWorkflowOptions extends RetryOptions {
    readonly from?: string | undefined;
}
export interface WorkflowsOptions {
    readonly connection: ReconnectingClient;
    readonly layout: Layout;
    readonly submit: (handler: string, payload: unknown, options: SubmitHandlerOptions) => Promise<DurableTaskHandle>;
    readonly task: (taskId: string) => DurableTaskHandle;
    readonly list: (options: ListOptions & CallOptions) => Promise<TaskPage>;
    readonly listWithArchived: (options: ListOptions & CallOptions) => Promise<TaskPage>;
}
export declare class Workflows {
    #private;
    constructor(options: WorkflowsOptions);
    submit<const Definition extends Workflow & {
        readonly input?: never;
    }>(name: string, workflow: Definition & CheckedSteps<Definition>, input?: unknown, options?: SubmitWorkflowOptions): Promise<DurableTaskHandle>;
    submit<const Definition extends WorkflowDefinition>(name: string, workflow: Definition & CheckedSteps<Definition>, input?: NoInfer<WorkflowInput<Definition>>, options?: SubmitWorkflowOptions): Promise<DurableTaskHandle>;
    get(taskId: string, options?: CallOptions): Promise<WorkflowReport>;
    retry(taskId: string, { from, ...options }?: RetryWorkflowOptions): Promise<void>;
}
interface ReportSources {
    readonly listChildren: (parent: TaskId) => Promise<readonly ChildTask[]>;
    readonly readSteps: (parent: TaskId) => Promise<TaskSteps>;
}
export declare function buildWorkflowReport(task: TaskReport, { listChildren, readSteps }: ReportSources): Promise<WorkflowReport>;
export {};
