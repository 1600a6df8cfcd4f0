import { TIMED_OUT, withTimeout } from '@reeve/base/async';
import { estimateJsonSize } from '@reeve/tasks';
import type { Lease } from './lease.ts';
import { INLINE_BYTES_MAX } from './worker-values.ts';

/** The wait for a value that is cheap to resend. A poll also carries the lease and the results of other tasks. */
const BRIEF_MS = 300;
/** A worker gives up on a poll after half of what is left of its lease, which includes the time to send the value. */
const LEFT_SHARE = 1 / 4;

/** Until when a poll that arrives now may wait for the blob store, in the time of `performance.now()`. */
export function findStoreDeadline({ leaseMs, endsAt }: Pick<Lease, 'leaseMs' | 'endsAt'>): number {
  // Do not trust `endsAt` fully: another console's clock may differ.
  const leftMs = endsAt === undefined ? leaseMs / 2 : Math.min(leaseMs, endsAt - Date.now());
  return performance.now() + leftMs * LEFT_SHARE;
}

/** Decides how long the polls of one worker wait for the uploads of the values in them. */
export class StoreWait {
  /**
   * Set when a wait times out, until an upload succeeds. A store that hangs then delays the worker's other tasks only
   * once.
   */
  #isSilent = false;

  /** Resolves when `upload` has succeeded or the wait is over. Rejects if it fails before that. */
  async wait(upload: Promise<void>, value: unknown, deadline: number): Promise<void> {
    const isPatient = !this.#isSilent && estimateJsonSize(value, INLINE_BYTES_MAX) > INLINE_BYTES_MAX;
    const stored = upload.then(() => {
      this.#isSilent = false;
    });
    const waitMs = Math.max(BRIEF_MS, isPatient ? deadline - performance.now() : 0);
    if ((await withTimeout(stored, waitMs)) === TIMED_OUT && isPatient) this.#isSilent = true;
  }
}
