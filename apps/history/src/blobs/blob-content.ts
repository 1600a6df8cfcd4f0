import { createHash } from 'node:crypto';
import { CodedError } from '@reeve/base';
import { hashBlob } from '@reeve/task-store';

/**
 * The slowest link to the store that is assumed. Socket buffers hide an upload's progress, so timeouts allow for this
 * rate.
 */
const BYTES_PER_MS_MIN = 256;

/** A blob in transit. Its chunks can be read once. */
export interface BlobContent {
  readonly bytes: number;
  readonly chunks: AsyncIterable<Buffer> | Iterable<Buffer>;
}

export interface BlobUpload extends BlobContent {
  /** In hexadecimal, as is `md5`. */
  readonly sha256: string;
  /** Without it, S3 has to hold the whole value to compute it. */
  readonly md5?: string | undefined;
}

/** The client has ended the transfer, or has sent other data than it announced. The store is not at fault. */
export class TransferError extends CodedError<{ readonly code: 'transfer_abandoned' | 'transfer_invalid' }> {}

export function toUpload(data: Buffer): BlobUpload {
  return { bytes: data.length, sha256: hashBlob(data), chunks: [data] };
}

export async function collect(chunks: BlobContent['chunks']): Promise<Buffer> {
  return Buffer.concat(await Array.fromAsync(chunks));
}

/** Withholds the last chunk of an upload with a wrong size or hash, so that no store completes it. */
export async function* verifyUpload({ bytes, sha256, chunks }: BlobUpload): AsyncIterable<Buffer> {
  const hash = createHash('sha256');
  let left = bytes;
  for await (const chunk of chunks) {
    hash.update(chunk);
    left -= chunk.length;
    if (left < 0 || (left === 0 && hash.digest('hex') !== sha256)) break;
    yield chunk;
    if (left === 0) return;
  }
  throw new TransferError({ code: 'transfer_invalid' }, 'The data does not have the announced size and hash.');
}

export type BlobVerdict = 'intact' | 'corrupt';

/**
 * Checks a download's size and hash, but passes on even corrupt data, because the client checks it too. Reports the
 * verdict before the last chunk, after which the client disconnects.
 */
export async function* checkDownload(
  content: BlobContent,
  { bytes, sha256 }: Pick<BlobUpload, 'bytes' | 'sha256'>,
  onChecked: (verdict: BlobVerdict) => void,
): AsyncIterable<Buffer> {
  if (content.bytes !== bytes) {
    onChecked('corrupt');
    return yield* content.chunks;
  }
  const hash = createHash('sha256');
  let left = bytes;
  for await (const chunk of content.chunks) {
    if (left > 0) hash.update(chunk);
    if (left > 0 && left <= chunk.length) onChecked(hash.digest('hex') === sha256 ? 'intact' : 'corrupt');
    left -= chunk.length;
    yield chunk;
  }
}

/** The time that a store may need for data that has left this process. */
export function toDeliveryMs(bytes: number): number {
  return Math.ceil(bytes / BYTES_PER_MS_MIN);
}
