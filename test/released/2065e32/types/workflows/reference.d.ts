import { CodedError } from '../base/index.ts';
import type { Reference } from './workflow.ts';
export type Scope = ReadonlyMap<string, unknown>;
export declare class MissingError extends CodedError<{
    readonly code: "reference_missing";
}> {
}
export declare function isReference(value: unknown): value is Reference;
export declare function headOf(path: string): string;
export declare function headsIn(value: unknown): Generator<string>;
export declare function resolve(value: unknown, scope: Scope): unknown;
export declare function peek(value: unknown, scope: Scope): unknown;
export declare function valueAt(path: string, scope: Scope, otherwise?: Pick<Reference, "default">): unknown;
export declare function withoutLastBreak(text: string): string;
