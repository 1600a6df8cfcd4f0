import { randomBytes } from 'node:crypto';
import { isTaskId, type TaskId } from '@reeve/tasks';

export interface ListedBlob {
  readonly key: string;
  readonly bytes: number;
}

/** Keeps the bytes of blobs. A key is `<namespace>/<blob id>`, and is written once. */
export interface BlobBackend {
  readonly kind: 'files' | 'postgres' | 's3';
  /** Resolves when the data is durable. */
  put(key: string, data: Buffer): Promise<void>;
  /** Returns undefined only if the store works and lacks the key. */
  get(key: string): Promise<Buffer | undefined>;
  /** Idempotent. */
  delete(key: string): Promise<void>;
  /** Lists the blobs in `<namespace>/<tree>`, in pages. */
  list(folder: string): AsyncIterable<readonly ListedBlob[]>;
}

/** Every upload gets a new id, so that a late deletion never hits newer data. */
export function createBlobId(tree: string, taskId: TaskId): string {
  return `${tree}/${taskId}.${randomBytes(8).toString('hex')}`;
}

export function parseBlobId(id: string): { readonly tree: string; readonly taskId: TaskId } | undefined {
  const [, tree, taskId = ''] = /^([0-9a-f]{12})\/([0-9a-f-]{36})\.[0-9a-f]{16}$/.exec(id) ?? [];
  return tree !== undefined && isTaskId(taskId) ? { tree, taskId } : undefined;
}
