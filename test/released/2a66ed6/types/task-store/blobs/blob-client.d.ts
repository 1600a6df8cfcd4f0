import { type BlobReference, type TaskId } from '../../tasks/index.ts';
import { type BlobEndpointOptions } from './blob-endpoint.ts';
import { BlobError } from './blob-protocol.ts';
export interface TransferOptions {
    readonly signal?: AbortSignal | undefined;
    readonly isCached?: boolean;
}
export interface StoreOptions extends TransferOptions {
    readonly taskId: TaskId;
    readonly what: "payload" | "result" | "state" | "step result" | "signal payload";
    readonly inlineMax: number;
    readonly existing?: BlobReference | undefined;
}
export declare function isFinalBlobError(error: unknown): error is BlobError;
export declare function encodeBlob(value: unknown, what: StoreOptions["what"]): Buffer;
export declare class BlobClient {
    #private;
    constructor(options: BlobEndpointOptions);
    isInline(value: unknown, inlineMax: number): boolean;
    store(value: unknown, options: StoreOptions): Promise<BlobReference | undefined>;
    load(blob: BlobReference, { signal, isCached }?: TransferOptions): Promise<unknown>;
    download(blob: BlobReference, signal?: AbortSignal): Promise<Buffer>;
}
