export interface IgnoredSetting {
    readonly key: string;
    readonly advice: string;
}
export declare const LENIENT_SETTINGS: readonly string[];
export declare function findIgnoredSettings(tree: string, document: unknown): readonly IgnoredSetting[];
