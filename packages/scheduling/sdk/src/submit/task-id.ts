import { randomFillSync } from 'node:crypto';
import type { TaskId } from '@reeve/tasks';
import { v7 } from 'uuid';

const UUID_BYTES = 16;

/** Random bytes for 256 ids. Fetching them per id would cost a tenth of a submit. */
const pool = Buffer.alloc(256 * UUID_BYTES);
let offset = pool.length;
let msecs = 0;
let seq = 0;

/** Generates a task id: a UUIDv7, so ids sort by creation time, also within one millisecond. */
export function newTaskId(): TaskId {
  if (offset === pool.length) {
    randomFillSync(pool);
    offset = 0;
  }
  const random = pool.subarray(offset, offset + UUID_BYTES);
  offset += UUID_BYTES;
  const now = Date.now();
  if (now > msecs) {
    msecs = now;
    // Starting in the lower half of the 32-bit counter leaves room for two billion ids.
    seq = random.readUInt32BE(0) >>> 1;
  } else seq += 1;
  return v7({ random, msecs, seq }) as TaskId;
}
