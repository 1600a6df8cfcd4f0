import { type JsonObject, type JsonValue } from '../model/json.ts';
export type JsonSchema = JsonObject | boolean;
export type Schemas = ReadonlyMap<string, JsonSchema>;
export declare function checkSchema(key: string, schema: unknown): Promise<JsonSchema>;
export declare function checkValues(schemas: Schemas, values: ReadonlyMap<string, JsonValue>, changed: readonly string[]): Promise<void>;
