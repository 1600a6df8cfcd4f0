import { RecipeError } from './recipe-error.ts';
export interface WaitOptions {
    readonly signal?: AbortSignal | undefined;
    readonly timeoutMs?: number | undefined;
}
export declare function anySignal(...parts: readonly AbortSignal[]): AbortSignal;
export declare function toAbortSignal({ signal, timeoutMs }: WaitOptions, ...others: readonly AbortSignal[]): AbortSignal;
export declare function toAbortError({ reason }: AbortSignal, path: string): RecipeError;
export declare function raceWithAbort<T>(signal: AbortSignal, path: string, work: Promise<T>): Promise<T>;
