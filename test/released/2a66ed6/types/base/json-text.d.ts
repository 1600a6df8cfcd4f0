export declare const NESTING_MAX = 1000;
export declare function isNestedDeeper(json: string, levelsMax: number): boolean;
export declare function isTooDeepToWrite(error: unknown): boolean;
export declare function jsonStringEnd(json: string, start: number): number;
export declare function tryParseJson(data: Uint8Array | null): unknown;
export declare function measureJson(value: unknown): number;
export declare function isRecord(value: unknown): value is Readonly<Record<string, unknown>>;
