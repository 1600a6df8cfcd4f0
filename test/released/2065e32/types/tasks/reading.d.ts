import type { Coordination, ReadPart, ReadResult, RequestOptions, Znode } from '../client/index.ts';
import { RecordError } from './codec.ts';
import type { RecordName, TaskSpec } from './task.ts';
export type Reading<T> = {
    readonly kind: "found";
    readonly value: T;
    readonly czxid: number;
    readonly ctime: number;
    readonly version: number;
} | {
    readonly kind: "missing";
} | {
    readonly kind: "unreadable";
    readonly error: RecordError;
};
export declare const SMALL_READS_PER_REQUEST = 500;
export declare function readAll(client: Coordination, paths: readonly string[], options?: RequestOptions): Promise<readonly ReadResult[]>;
export declare function areThere(client: Coordination, paths: readonly string[], options?: RequestOptions): Promise<readonly boolean[]>;
export declare function readParts(client: Coordination, { parts, perRequest }: {
    readonly parts: readonly ReadPart[];
    readonly perRequest: number;
}, options?: RequestOptions): Promise<readonly ReadResult[]>;
export declare function reading<T>(record: RecordName, result: ReadResult | undefined, decode: (data: Buffer | null) => T): Reading<T>;
export declare function readingOfSpec(result: ReadResult | undefined): Reading<TaskSpec>;
export declare function readingOfCarriedSpec(assignment: Znode): Reading<TaskSpec> | undefined;
