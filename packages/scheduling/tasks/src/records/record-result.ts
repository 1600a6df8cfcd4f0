import type { RecordError } from './codec.ts';

export type RecordResult<T> =
  | {
      readonly kind: 'found';
      readonly value: T;
      /** The zxid that created the znode. For an assignment, this is the fencing token. */
      readonly czxid: number;
      /** When the znode was created, in milliseconds since the epoch on the coordinators' clock. */
      readonly ctime: number;
      readonly version: number;
      /** The zxid that last wrote a spec with a delay. */
      readonly mzxid?: number;
      /** Set for a spec that was due when it was written, whatever the reader's clock says. */
      readonly isDue?: boolean;
      /** The size of a large spec, with its payload in the blob store. */
      readonly bytes?: number;
    }
  | { readonly kind: 'missing' }
  | { readonly kind: 'unreadable'; readonly error: RecordError };

/** Returns undefined for a missing or unreadable record. */
export function findValue<T>(found: RecordResult<T> | undefined): T | undefined {
  return found?.kind === 'found' ? found.value : undefined;
}

/** Why the coordinator rejected an item: the error code, and the index of the failed operation within the item. */
export interface Refusal {
  readonly code: string;
  readonly part: number;
}

/** The size of a task up to this many bytes is not tracked. The limit on the number of prefetched tasks bounds their memory. */
export const SMALL_TASK_BYTES_MAX = 16 * 1024;
