import type { TaskSpec } from './task.ts';
export type Feature = "blobs" | "counts" | "deadlines" | "durable" | "durable_fallback" | "fairness" | "history" | "kept_keys" | "rates" | "resources" | "shards" | "streams";
export declare const MASTER_FEATURES: readonly Feature[];
export declare const WORKER_FEATURES: readonly Feature[];
export declare function hasFeature(record: {
    readonly features?: readonly string[];
}, feature: Feature): boolean;
export declare function toSpecVersion(spec: TaskSpec): 1 | 2 | 3;
export declare function toSpecVersionMax(record: {
    readonly features?: readonly string[];
}): 1 | 2 | 3;
