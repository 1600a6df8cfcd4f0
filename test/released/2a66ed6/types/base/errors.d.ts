export interface Facts {
    readonly code: string;
}
export declare class CodedError<F extends Facts = Facts> extends Error {
    readonly code: F["code"];
    readonly facts: F;
    constructor(facts: F, message: string, options?: ErrorOptions);
}
export declare function codeOf(error: unknown): string | undefined;
export declare function messageOf(error: unknown): string;
export declare function ignoreCodes(...codes: readonly string[]): (error: unknown) => undefined;
export declare function fallBackOn<T>(code: string, fallback: T): (error: unknown) => T;
