import { type FanOutKind } from '../tasks/index.ts';
import type { TaskTemplate } from './task-template.ts';
import { type Workflow, type WorkflowRun } from './workflow.ts';
export interface FanOutRun {
    readonly workflow: Workflow;
    readonly task: TaskTemplate;
    readonly shards: number | undefined;
    readonly parallel: number;
    readonly resumes?: WorkflowRun["resumes"] | undefined;
}
export declare function parseFanOutRun(kind: FanOutKind, payload: unknown): FanOutRun;
