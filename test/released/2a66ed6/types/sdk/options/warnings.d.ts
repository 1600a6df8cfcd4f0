export declare function warnOnce(message: string, code?: string): void;
export interface KnownOptions {
    readonly of: string;
    readonly known: readonly string[];
    readonly nested?: {
        readonly under: string;
        readonly names: readonly string[];
    };
}
export declare function warnUnknownOptions(options: object, { of, known, nested }: KnownOptions): void;
