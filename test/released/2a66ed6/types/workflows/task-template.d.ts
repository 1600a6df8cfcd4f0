import { type Step, StepError } from './workflow.ts';
export type TaskTemplate = Step["task"];
export declare const KEY_OPTIONS: readonly [
    "unique",
    "debounce"
];
export interface Concat {
    readonly $concat: readonly unknown[];
}
export declare function isConcat(value: unknown): value is Concat;
export declare function isDynamic(value: unknown): boolean;
export declare function normalizeTask(task: TaskTemplate): TaskTemplate;
export declare function mapDynamicFields(task: TaskTemplate, replace: (value: unknown, field: string) => unknown): TaskTemplate;
export declare function listDynamicFields(task: TaskTemplate): readonly unknown[];
export declare function withPlaceholders(task: TaskTemplate): TaskTemplate;
export declare function splitPayload(task: TaskTemplate): {
    readonly payload: unknown;
    readonly nested?: object;
};
export declare function invalidValue(message: string): StepError;
