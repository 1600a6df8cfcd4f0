import { CodedError } from '../../base/index.ts';
export type BlobRequest = {
    readonly namespace: string;
    readonly token: string;
} & ({
    readonly do: "get";
    readonly id: string;
    readonly bytes: number;
} | {
    readonly do: "put";
    readonly taskId: string;
    readonly permit: string;
    readonly sha256: string;
    readonly data: Buffer;
});
export interface BlobResponse {
    readonly status: number;
    readonly body: Buffer;
}
export declare const BLOB_STATUS: {
    readonly ok: 200;
    readonly invalid: 400;
    readonly unauthorized: 401;
    readonly missing: 410;
    readonly unavailable: 503;
};
export declare class BlobError extends CodedError<{
    readonly code: "blob_store_unavailable" | "blob_missing" | "blob_store_absent" | "value_refused";
}> {
}
export declare function toUnavailableError(message: string): BlobError;
export declare function hashBlob(data: Uint8Array | string): string;
export declare function toPermitName(permit: string, token: string): string;
