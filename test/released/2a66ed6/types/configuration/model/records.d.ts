import { type JsonValue } from './json.ts';
import type { Stage } from './stage.ts';
export interface Entry {
    readonly key: string;
    readonly value?: JsonValue;
}
export interface Authorship {
    readonly author: string;
    readonly comment?: string;
}
export interface RolloutRecord extends Authorship {
    readonly id: string;
    readonly begun: number;
    readonly scopes: readonly string[];
    readonly stage: Stage;
    readonly entries: readonly Entry[];
}
export interface Head extends Authorship {
    readonly revision: number;
    readonly previous: Readonly<Record<string, number>>;
    readonly entries: readonly Entry[];
    readonly rollouts: readonly RolloutRecord[];
}
export interface ValueRecord {
    readonly value: JsonValue;
    readonly version: number;
}
export interface PastRecord extends Authorship {
    readonly value?: JsonValue;
    readonly before: "present" | "absent";
    readonly keys: readonly string[];
    readonly rollbackTo?: number;
}
export interface RevisionRecord {
    readonly revision: number;
    readonly recent: readonly {
        readonly id: string;
        readonly revision: number;
    }[];
}
export interface FollowerRecord {
    readonly id: string;
    readonly labels: Readonly<Record<string, string>>;
    readonly follows: readonly string[];
    readonly applied: Readonly<Record<string, number>>;
    readonly rollouts: readonly string[];
}
export declare function encode(record: object): Buffer;
export declare function decode<T extends object>(path: string, data: Uint8Array | null, fields: readonly (keyof T & string)[]): T;
export declare function decodeHead(path: string, data: Uint8Array | null): Head;
export declare function decodeValue(path: string, data: Uint8Array | null): ValueRecord;
