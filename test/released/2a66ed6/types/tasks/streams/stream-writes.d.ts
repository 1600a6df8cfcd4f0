import type { ReplayPosition } from '../records/task.ts';
export declare const STREAM_VALUE_BYTES_MAX: number;
export declare const STREAM_BYTES_MAX: number;
export { isSignalName as isStreamName, SIGNAL_NAME_RULE as STREAM_NAME_RULE } from '../durable/journal.ts';
export type StreamWrite = {
    readonly kind: "begin";
    readonly owner?: string | undefined;
} | {
    readonly kind: "step";
    readonly step: string;
} | {
    readonly kind: "chunk";
    readonly stream: string;
    readonly step?: string | undefined;
    readonly json: string;
    readonly serial?: number;
} | {
    readonly kind: "publish";
    readonly json: string;
    readonly replay?: ReplayPosition | undefined;
    readonly serial?: number;
};
export interface StreamFailure {
    readonly code: "stream_invalid" | "stream_limit" | "stream_refused" | "attempt_over";
    readonly message: string;
}
export declare const STREAM_LIMIT: StreamFailure;
export declare const STREAM_TAKEN: StreamFailure;
export declare function weighWrite(write: StreamWrite): number;
