import type { NamedHandler } from './handler.ts';
export declare function checkedName(handler: NamedHandler<unknown, unknown, unknown>, payload: unknown): Promise<string>;
