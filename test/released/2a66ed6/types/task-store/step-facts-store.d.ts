import type { Coordination, RequestOptions } from '../client/index.ts';
import type { Layout, TaskId } from '../tasks/index.ts';
interface WorkflowStep {
    readonly taskId: TaskId;
    readonly step: string;
}
export type StepFact = "tolerated" | `items_${string}`;
export interface RunFact {
    readonly run: number;
    readonly fact: StepFact;
}
export declare class StepFactsStore {
    #private;
    constructor(client: Coordination, layout: Layout);
    add({ taskId, step }: WorkflowStep, { run, fact }: RunFact): Promise<void>;
    list(step: WorkflowStep, options?: RequestOptions): Promise<readonly (RunFact & {
        readonly path: string;
    })[]>;
    forget(step: WorkflowStep, options?: RequestOptions): Promise<void>;
}
export {};
