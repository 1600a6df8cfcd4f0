import { type StepOutcome } from './step-outcome.ts';
import { type Reference, type StepName } from './workflow.ts';
export interface Scope {
    readonly input?: unknown;
    readonly item?: unknown;
    readonly schedule?: {
        readonly name: string;
        readonly at: string;
        readonly previousAt?: string;
    } | undefined;
    readonly steps: ReadonlyMap<StepName, StepOutcome>;
}
export declare function isReference(value: unknown): value is Reference;
export declare function pathRoot(path: string): string;
export declare function findReferences(value: unknown): Generator<Reference>;
export declare function referencesItem(value: unknown): boolean;
export declare function resolve(value: unknown, scope: Scope): unknown;
export declare function resolveResult(value: unknown, scope: Scope): unknown;
export declare function isBlockedPath(path: string, { steps }: Scope): boolean;
export declare function lacksResult(path: string, scope: Scope): boolean;
export declare function hasValue(path: string, scope: Scope): boolean;
export declare function mapReferences(value: unknown, replace: (reference: Reference) => unknown): unknown;
export declare function trimFinalNewline(text: string): string;
