import { isTaskId, type TaskId } from '@reeve/tasks';
import { v7 } from 'uuid';
import { quoteValue } from './argument-checks.ts';
import { invalid } from './invalid-task.ts';

const UUID_BYTES = 16;

/** Random bytes for 256 ids. Fetching them per id would cost a tenth of a submit. */
const pool = new Uint8Array(256 * UUID_BYTES);
const view = new DataView(pool.buffer);
let offset = pool.length;
let msecs = 0;
let seq = 0;

/** Generates a task id: a UUIDv7, so ids sort by creation time, also within one millisecond. */
export function newTaskId(): TaskId {
  if (offset === pool.length) {
    crypto.getRandomValues(pool);
    offset = 0;
  }
  const random = pool.subarray(offset, offset + UUID_BYTES);
  offset += UUID_BYTES;
  const now = Date.now();
  if (now > msecs) {
    msecs = now;
    // Starting in the lower half of the 32-bit counter leaves room for two billion ids.
    seq = view.getUint32(random.byteOffset) >>> 1;
  } else seq += 1;
  return v7({ random, msecs, seq }) as TaskId;
}

/** Validates a task id. @throws ReeveError `invalid_task` */
export function taskIdOf(text: string): TaskId {
  if (typeof text === 'string' && isTaskId(text)) return text;
  throw invalid(
    `Invalid task id ${quoteValue(text)}.`,
    'Use a lowercase UUIDv7, as "submit" prints it. To deduplicate by your own key, use "unique".',
  );
}
