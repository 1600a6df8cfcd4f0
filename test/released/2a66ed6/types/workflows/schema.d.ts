import { type Workflow, type WorkflowRun } from './workflow.ts';
export declare function parseRun(payload: unknown): WorkflowRun;
export declare function parseWorkflow(value: unknown): Workflow;
export declare function suggest(word: string, words: readonly string[]): string;
export declare function quote(text: string): string;
