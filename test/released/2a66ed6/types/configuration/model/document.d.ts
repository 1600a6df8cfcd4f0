import { type JsonValue } from './json.ts';
export declare function documentAt(values: Iterable<readonly [
    string,
    JsonValue
]>, path: string): JsonValue | undefined;
export declare function keysOf(document: JsonValue, path: string): readonly (readonly [
    string,
    JsonValue
])[];
