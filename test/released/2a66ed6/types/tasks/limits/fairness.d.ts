export type Weights = ReadonlyMap<string, number>;
export declare const WEIGHTS = "weights";
export declare const FAIRNESS_KEY_RULE = "1 to 128 characters without control characters or surrounding spaces, such as \"acme\"";
export declare const WEIGHT_MIN = 0.01;
export declare const WEIGHT_MAX = 10000;
export declare const WEIGHT_RULE = "a number from 0.01 to 10000, such as 3";
export declare function isFairnessKey(key: unknown): key is string;
export declare function isWeight(weight: unknown): weight is number;
export declare function findWeight(key: string | undefined, weights: Weights): number;
export declare function toWeightSetting(key: string): string;
export declare function parseWeights(settings: Readonly<Record<string, unknown>>): Weights;
export interface HeldShare {
    readonly weight: number;
    readonly running: number;
    readonly total: number;
}
export declare function describeShare({ queue, fairnessKey }: {
    readonly queue: string;
    readonly fairnessKey?: string;
}, share: HeldShare | undefined): string | undefined;
