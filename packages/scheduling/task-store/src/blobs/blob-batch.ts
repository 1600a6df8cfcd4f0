/* The body of a batch of uploads: a line of JSON with the task, size and hash of each value, and then the values. */

import { tryParseJson } from '@reeve/base';
import { hashBlob } from './blob-protocol.ts';

export const BATCH_VALUES_MAX = 128;
/** For the values of a batch together. History holds a batch in memory. */
export const BATCH_BYTES_MAX = 1024 * 1024;
/** An entry of the first line takes at most 120 bytes. */
export const BATCH_BODY_BYTES_MAX = BATCH_BYTES_MAX + 128 * BATCH_VALUES_MAX;

export interface BlobValue {
  /** The task whose record will hold the reference. */
  readonly taskId: string;
  readonly sha256: string;
  readonly data: Buffer;
}

export function encodeBatch(values: readonly BlobValue[]): Buffer {
  const entries = values.map(({ taskId, data, sha256 }) => [taskId, data.length, sha256]);
  return Buffer.concat([Buffer.from(`${JSON.stringify(entries)}\n`), ...values.map(({ data }) => data)]);
}

/** Returns undefined unless the body has exactly the announced values. They are views of the body. */
export function decodeBatch(body: Buffer): readonly BlobValue[] | undefined {
  let at = body.indexOf('\n') + 1;
  const entries = tryParseJson(body.subarray(0, at));
  if (!Array.isArray(entries) || entries.length === 0 || entries.length > BATCH_VALUES_MAX) return undefined;
  const values: BlobValue[] = [];
  for (const entry of entries) {
    const [taskId, bytes, sha256] = Array.isArray(entry) ? entry : [];
    if (typeof taskId !== 'string' || !Number.isInteger(bytes) || bytes < 1) return undefined;
    const data = body.subarray(at, at + bytes);
    if (hashBlob(data) !== sha256) return undefined;
    values.push({ taskId, sha256, data });
    at += bytes;
  }
  return at === body.length ? values : undefined;
}
