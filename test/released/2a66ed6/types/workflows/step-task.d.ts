import type { Tags } from '../tasks/index.ts';
import type { OutputStream } from './dependencies.ts';
import type { Item } from './items.ts';
import { type Scope } from './reference.ts';
import { type TaskTemplate } from './task-template.ts';
import { type Step, type StepName, type Workflow } from './workflow.ts';
export type TagNames = Readonly<Record<"step" | "item", string>>;
export interface TaskContext {
    readonly name: StepName;
    readonly item?: Item | undefined;
    readonly scope: Scope;
    readonly tagNames: TagNames;
    readonly streams?: ReadonlySet<OutputStream> | undefined;
}
export declare function taskKey(name: StepName, index?: number | string): string;
export declare function readKeyStep(key: string): StepName;
export declare function chooseTagNames({ steps }: Workflow): TagNames;
export declare function readStepTags(tags: Tags, names: TagNames): Readonly<Record<keyof TagNames, string | undefined>>;
export declare function buildTask(step: Step, context: TaskContext): TaskTemplate;
