import type { NamedHandler } from '../handlers/handler.ts';
import { type Schema } from '../handlers/schema.ts';
export type AnyNamedHandler = NamedHandler<unknown, unknown, unknown>;
export declare function requireName(handler: AnyNamedHandler): string;
export declare function checkedName(handler: AnyNamedHandler, payload: unknown): Promise<string>;
export declare function parseAsJson(schema: Schema, value: unknown, subject: string): Promise<unknown>;
export declare function toStoredForm(value: unknown): unknown;
