export declare const KEYS_MAX = 4;
export declare const LIMIT_KEY_RULE = "a family and a value, such as customer:42: letters, digits, \".\", \"_\", \"-\", then \":\" and at most 256 characters";
export interface FamilyLimit {
    readonly atOnce?: number | undefined;
    readonly of?: Readonly<Record<string, {
        readonly atOnce?: number | undefined;
    }>> | undefined;
}
export type KeyLimits = ReadonlyMap<string, FamilyLimit>;
export declare function isLimitKey(text: unknown): text is string;
export declare function settingOfLimit(name: string): string | undefined;
export declare function limitOfKey(key: string, limits: KeyLimits): number | undefined;
