export declare const KEYS_MAX = 4;
export declare const LIMIT_KEY_RULE = "the form family:value, such as customer:42 (family: up to 64 letters, digits, \".\", \"_\" and \"-\"; value: up to 256 characters)";
export interface FamilyLimit {
    readonly atOnce?: number | undefined;
    readonly of?: Readonly<Record<string, {
        readonly atOnce?: number | undefined;
    }>> | undefined;
}
export type KeyLimits = ReadonlyMap<string, FamilyLimit>;
export declare function isLimitKey(text: unknown): text is string;
export declare function toLimitSetting(name: string): string | undefined;
export declare function findKeyLimit(key: string, limits: KeyLimits): number | undefined;
export declare function isSerialKey(key: string): boolean;
export declare function hasSerialKey({ keys }: {
    readonly keys?: readonly string[];
}): boolean;
