import { type Scope } from './reference.ts';
import { type Step } from './workflow.ts';
export interface Item {
    readonly index: number;
    readonly value: unknown;
}
export declare function selectItems({ each, when }: Step, scope: Scope): readonly Item[];
export declare function failuresAllowed({ failuresMax }: Step, items: number): number;
export declare function digestValue(value: unknown): string;
