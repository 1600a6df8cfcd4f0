import { CodedError } from '../../base/index.ts';
import type { Stat, Znode } from '../../client/index.ts';
import type { UniqueRecord } from '../deduplication/unique-key.ts';
import { type Assignment, type BatchRecord, type CancellationRequest, type CheckpointRecord, type Fullness, type JournalEntry, type JournalRecord, type NamespaceRecord, type PrimaryRecord, type ProgressRecord, type RecordName, type RetryRecord, type SignalRecord, type TaskSpec, type TaskStatus, type WorkerRecord } from './task.ts';
export { RECORD_BYTES_MAX } from './task.ts';
export declare const PAYLOAD_VERSION = 1;
export interface RecordFacts {
    readonly code: "record_invalid" | "record_newer" | "record_refused";
    readonly record: RecordName;
    readonly issue: string;
}
export declare class RecordError extends CodedError<RecordFacts> {
    constructor(facts: RecordFacts);
}
export declare function encodeSpec(spec: TaskSpec): Buffer;
export declare function decodeSpec(data: Uint8Array | null): TaskSpec;
export type SpecChange = {
    readonly queue: string;
} | {
    readonly notBefore: 0;
};
export declare function changedSpec(data: Uint8Array | null, change: SpecChange): Buffer;
export declare function validateSpec(spec: TaskSpec): string | undefined;
export declare function encodeAssignment(assignment: Assignment, task?: Znode): Buffer;
export interface CarriedTask extends Pick<Stat, "czxid" | "ctime" | "version"> {
    readonly assignment: Assignment;
    readonly spec: TaskSpec;
}
export declare function decodeCarriedTask(data: Uint8Array | null): CarriedTask | undefined;
export declare function decodeAssignment(data: Uint8Array | null): Assignment;
export declare function encodeBatch(record: BatchRecord): Buffer;
export declare function decodeBatch(data: Uint8Array | null): BatchRecord;
export declare function encodeStatus(status: TaskStatus): Buffer;
export declare function decodeStatus(data: Uint8Array | null): TaskStatus;
export declare function encodeRetry(record: RetryRecord): Buffer;
export declare function dueRetry(data: Uint8Array | null): Buffer;
export declare function decodeRetry(data: Uint8Array | null): RetryRecord;
export declare function encodeWorker(record: WorkerRecord): Buffer;
export declare function decodeWorker(data: Uint8Array | null): WorkerRecord;
export declare function encodeUnique(record: UniqueRecord): Buffer;
export declare function decodeUnique(data: Uint8Array | null): UniqueRecord;
export declare function encodePrimary(record: PrimaryRecord): Buffer;
export declare function decodePrimary(data: Uint8Array | null): PrimaryRecord;
export declare function encodeNamespace(record: NamespaceRecord): Buffer;
export declare function decodeNamespace(data: Uint8Array | null): NamespaceRecord;
export declare function encodeFullness(record: Fullness): Buffer;
export declare function decodeFullness(data: Uint8Array | null): Fullness;
export declare function encodeCheckpoint(record: CheckpointRecord): Buffer;
export declare function decodeCheckpoint(data: Uint8Array | null): CheckpointRecord;
export declare function encodeJournal(record: JournalRecord): Buffer;
export declare function decodeJournal(data: Uint8Array | null): JournalRecord;
export declare function encodeStep(record: JournalEntry): Buffer;
export declare function decodeStep(data: Uint8Array | null): JournalEntry;
export declare function encodeSignal(record: SignalRecord): Buffer;
export declare function decodeSignal(data: Uint8Array | null): SignalRecord;
export declare function encodeCancellation(record: CancellationRequest): Buffer;
export declare function decodeCancellation(data: Uint8Array | null): CancellationRequest;
export declare function encodeProgress(record: ProgressRecord): Buffer;
export declare function decodeProgress(data: Uint8Array | null): ProgressRecord;
