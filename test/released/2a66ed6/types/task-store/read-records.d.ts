import type { Coordination, ReadPart, ReadResult, RequestOptions, Znode } from '../client/index.ts';
import { type Assignment, type RecordName, type RecordResult, type TaskSpec } from '../tasks/index.ts';
export declare const SMALL_READS_PER_REQUEST = 500;
export declare function readAll(client: Coordination, paths: readonly string[], options?: RequestOptions): Promise<readonly ReadResult[]>;
export declare function existAll(client: Coordination, paths: readonly string[], options?: RequestOptions): Promise<readonly boolean[]>;
export declare function readParts(client: Coordination, { parts, perRequest }: {
    readonly parts: readonly ReadPart[];
    readonly perRequest: number;
}, options?: RequestOptions): Promise<readonly ReadResult[]>;
export declare function toRecordResult<T>(record: RecordName, result: ReadResult | undefined, decode: (data: Buffer | null) => T): RecordResult<T>;
export declare function toSpecResult(result: ReadResult | undefined): RecordResult<TaskSpec>;
export declare function toCarriedResults(content: Znode): {
    readonly assignment: RecordResult<Assignment>;
    readonly spec: RecordResult<TaskSpec>;
} | undefined;
export declare function unwrapRecord<T>(found: RecordResult<T> | undefined): T | undefined;
