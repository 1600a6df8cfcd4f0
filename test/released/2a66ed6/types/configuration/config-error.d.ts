import { CodedError } from '../base/index.ts';
export interface ValueIssue {
    readonly path: string;
    readonly message: string;
}
export type ConfigFacts = {
    readonly code: "key_invalid";
    readonly key: string;
} | {
    readonly code: "key_unknown";
    readonly key: string;
} | {
    readonly code: "key_conflict";
    readonly key: string;
    readonly other: string;
} | {
    readonly code: "value_invalid";
    readonly key: string;
    readonly schema: string;
    readonly issues: readonly ValueIssue[];
} | {
    readonly code: "value_unfit";
    readonly key: string;
    readonly reason: string;
} | {
    readonly code: "version_conflict";
    readonly key: string;
    readonly expected: number;
    readonly found: number;
} | {
    readonly code: "version_unknown";
    readonly key: string;
    readonly version: number;
} | {
    readonly code: "nothing_to_change";
} | {
    readonly code: "schema_invalid";
    readonly key: string;
    readonly reason: string;
} | {
    readonly code: "rollout_under_way";
    readonly key: string;
    readonly rollout: string;
} | {
    readonly code: "rollout_unknown";
    readonly key: string;
} | {
    readonly code: "stage_invalid";
    readonly reason: string;
} | {
    readonly code: "too_large";
    readonly bytes: number;
    readonly bytesMax: number;
} | {
    readonly code: "too_many";
    readonly what: string;
    readonly countMax: number;
} | {
    readonly code: "record_unreadable";
    readonly path: string;
    readonly reason: string;
};
export declare class ConfigError extends CodedError<ConfigFacts> {
}
export declare function configError(facts: ConfigFacts): ConfigError;
