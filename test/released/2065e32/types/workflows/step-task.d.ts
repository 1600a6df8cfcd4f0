import { type Scope } from './reference.ts';
import type { Step, StepName } from './workflow.ts';
export declare function keyOf(name: StepName, at?: number): string;
export interface TaskPlace {
    readonly name: StepName;
    readonly at?: number | undefined;
    readonly scope: Scope;
}
export declare function taskOf({ task, each, envFrom }: Step, { name, at, scope }: TaskPlace): Readonly<Record<string, unknown>>;
export declare function payloadIn({ handler, payload }: Step["task"]): {
    readonly payload: unknown;
    readonly inner?: object;
};
