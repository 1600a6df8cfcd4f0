import { CodedError } from '../base/index.ts';
import { type Scope } from './reference.ts';
import { type Step } from './workflow.ts';
export declare class ItemsError extends CodedError<{
    readonly code: "no_list" | "too_wide" | "cut";
}> {
}
export declare function itemsOf(each: unknown, scope: Scope): readonly unknown[];
export declare function failuresAllowed({ failuresMax }: Step, items: number): number;
