import { createHash, getFips } from 'node:crypto';
import { CodedError } from '@reeve/base';

/** A request to the blob store of a history process. */
export type BlobRequest = { readonly namespace: string; readonly token: string } & (
  | { readonly do: 'get'; readonly id: string; readonly bytes: number; readonly sha256?: string }
  | {
      readonly do: 'put';
      readonly taskId: string;
      readonly permit: string;
      readonly sha256: string;
      /** Lets history stream the data to S3, which takes the checksum as a header. */
      readonly md5?: string | undefined;
      readonly data: Buffer;
    }
  /** `data` is the result of `encodeBatch`. */
  | { readonly do: 'putAll'; readonly permit: string; readonly data: Buffer }
);

/**
 * The body is the blob, the id of a new blob, or the reason of a failure. For a batch it has a line for each value: its id,
 * or nothing if history has declined it.
 */
export interface BlobResponse {
  readonly status: number;
  readonly body: Buffer;
}

/**
 * `missing` is final. It is not 404, which a proxy may answer although the blob exists. `lost`: a restore may bring the
 * blob back, so tasks wait for it.
 */
export const BLOB_STATUS = {
  ok: 200,
  invalid: 400,
  unauthorized: 401,
  lost: 409,
  missing: 410,
  unreplicated: 412,
  unavailable: 503,
} as const;

/**
 * `blob_store_unavailable`: the call may succeed later. `blob_missing`: the data is lost or corrupt. `blob_store_absent`:
 * the cluster has no store. `value_refused`: the value is invalid, or may not be stored.
 */
export class BlobError extends CodedError<{
  readonly code: 'blob_store_unavailable' | 'blob_missing' | 'blob_store_absent' | 'value_refused';
  /** With `blob_store_unavailable`: the store works, but lacks this blob until it is restored. */
  readonly isLost?: true;
  /** With `blob_store_unavailable`: the store refuses uploads until an operator has chosen a replicated one. */
  readonly isUnreplicated?: true;
  /** With `blob_missing`: the store has other data under this id. */
  readonly isCorrupt?: true;
}> {}

export function toUnavailableError(message: string): BlobError {
  return new BlobError({ code: 'blob_store_unavailable' }, message);
}

export function hashBlob(data: Uint8Array | string): string {
  return createHash('sha256').update(data).digest('hex');
}

/** FIPS mode forbids MD5. */
export function isMd5Allowed(): boolean {
  return getFips() !== 1;
}

/** Returns undefined if MD5 is not allowed. */
export function hashMd5(data: Uint8Array): string | undefined {
  return isMd5Allowed() ? createHash('md5').update(data).digest('hex') : undefined;
}

/** Names the znode that proves a permit. Readers cannot derive the permit from it, and a new token voids it. */
export function toPermitName(permit: string, token: string): string {
  return hashBlob(`${permit} ${token}`).slice(0, 32);
}
