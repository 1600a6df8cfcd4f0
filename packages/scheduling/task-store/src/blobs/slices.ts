/* Splits the work on a large value, so that heartbeats and other tasks of the process run in between. */

import { createHash } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';

const SLICE_BYTES = 2 * 1024 * 1024;

/** The turn of the last pass in line. All values of the process share the line, as they share the event loop. */
let lastTurn = Promise.resolve();

/**
 * Gives the next pass over a value of this size a turn of the event loop to itself. Timers would not: those that are due
 * together run before any socket is read.
 */
export function yieldIfLarge(bytes: number): Promise<void> | undefined {
  if (bytes <= SLICE_BYTES) return undefined;
  lastTurn = lastTurn.then(() => setImmediate());
  return lastTurn;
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
