export type JsonValue = string | number | boolean | null | readonly JsonValue[] | JsonObject;
export interface JsonObject {
    readonly [name: string]: JsonValue;
}
export declare function isObject(value: unknown): value is JsonObject;
