import type { JsonValue } from './json.ts';
import type { Head, ValueRecord } from './records.ts';
import { type FollowerIdentity } from './stage.ts';
export interface KeyChange {
    readonly key: string;
    readonly before: JsonValue | undefined;
    readonly after: JsonValue | undefined;
}
export interface Snapshot {
    readonly heads: ReadonlyMap<string, Head | undefined>;
    readonly values: ReadonlyMap<string, ValueRecord>;
}
export declare class ConfigState {
    #private;
    constructor(self: FollowerIdentity, follows: readonly string[]);
    get values(): ReadonlyMap<string, ValueRecord>;
    get revisions(): ReadonlyMap<string, number>;
    get reached(): readonly string[];
    follows(key: string): boolean;
    restore(values: ReadonlyMap<string, ValueRecord>): void;
    take(scope: string, head: Head | undefined): readonly KeyChange[] | "gap";
    replace({ heads, values }: Snapshot): readonly KeyChange[];
}
