import { randomBytes } from 'node:crypto';
import { isTaskId, type TaskId } from '@reeve/tasks';
import { type BlobContent, type BlobUpload, collect, toUpload } from './blob-content.ts';

export interface ListedBlob {
  readonly key: string;
  readonly bytes: number;
}

/** A blob of a batch, which is small enough to hold in memory. */
export interface HeldBlob {
  readonly key: string;
  readonly sha256: string;
  readonly data: Buffer;
}

/** Keeps the bytes of blobs. A key is `<namespace>/<blob id>`, and is written once. */
export interface BlobBackend {
  readonly kind: 'files' | 'postgres' | 's3';
  /** Resolves when the data is durable. After a failure, the caller deletes the key. */
  put(key: string, upload: BlobUpload): Promise<void>;
  /** Like `put`, for one or more blobs of one folder. It settles when no write is left in flight. */
  putAll(blobs: readonly HeldBlob[]): Promise<void>;
  /** Returns undefined only if the store works and lacks the key. `signal` releases content that is not read to its end. */
  get(key: string, signal?: AbortSignal): Promise<BlobContent | undefined>;
  /** Idempotent. */
  delete(key: string): Promise<void>;
  /** Lists the blobs in `<namespace>/<tree>`, in pages. */
  list(folder: string): AsyncIterable<readonly ListedBlob[]>;
}

/** Like `Promise.all`, but rejects only when all writes have ended, so that none follows the deletion of its key. */
export async function finishWrites(writes: readonly Promise<unknown>[]): Promise<void> {
  await Promise.allSettled(writes);
  await Promise.all(writes);
}

/** Returns the size of a blob that exists, without reading its content. */
export async function measureBlob(backend: BlobBackend, key: string): Promise<number | undefined> {
  const released = new AbortController();
  return (await backend.get(key, released.signal).finally(() => released.abort()))?.bytes;
}

export async function hasBlob(backend: BlobBackend, key: string): Promise<boolean> {
  return (await measureBlob(backend, key)) !== undefined;
}

export function writeBlob(backend: BlobBackend, key: string, data: Buffer): Promise<void> {
  return backend.put(key, toUpload(data));
}

/** Reads a whole blob into memory. */
export async function readBlob(backend: BlobBackend, key: string): Promise<Buffer | undefined> {
  const content = await backend.get(key);
  return content && collect(content.chunks);
}

/** Every upload gets a new id, so that a late deletion never hits newer data. */
export function createBlobId(tree: string, taskId: TaskId): string {
  return `${tree}/${taskId}.${randomBytes(8).toString('hex')}`;
}

export function parseBlobId(id: string): { readonly tree: string; readonly taskId: TaskId } | undefined {
  const [, tree, taskId = ''] = /^([0-9a-f]{12})\/([0-9a-f-]{36})\.[0-9a-f]{16}$/.exec(id) ?? [];
  return tree !== undefined && isTaskId(taskId) ? { tree, taskId } : undefined;
}
