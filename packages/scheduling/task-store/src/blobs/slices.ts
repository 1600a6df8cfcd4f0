/* Splits the work on a large value, so that heartbeats and other tasks of the process run in between. */

import { createHash } from 'node:crypto';
import { sleep } from '@reeve/base/timers';

const SLICE_BYTES = 2 * 1024 * 1024;

/** Lets the event loop run between two passes over a value of this size. */
export function yieldIfLarge(bytes: number): Promise<void> | undefined {
  return bytes > SLICE_BYTES ? sleep(0) : undefined;
}

/** Returns the hash in hexadecimal. */
export async function hashInSlices(algorithm: 'sha256' | 'md5', data: Buffer): Promise<string> {
  const hash = createHash(algorithm);
  for (let at = 0; at < data.length; at += SLICE_BYTES) {
    hash.update(data.subarray(at, at + SLICE_BYTES));
    await yieldIfLarge(data.length);
  }
  return hash.digest('hex');
}
