import type { Random } from '@reeve/base';
import { findKeptKeys, type KeyKeeper } from '../limits/kept-keys.ts';
import type { RetryRecord } from '../records/task.ts';
import { NOT_STARTED } from '../records/task-progress.ts';

const DELAY_MS_MIN = 1_000;
/** The tasks of an erased tenant wait until they are cancelled, and each try costs two writes. */
const DELAY_MS_MAX = 3_600_000;

/** A task that its worker cannot start, because the worker lacks its encryption key or requires one. */
export interface KeylessTask extends KeyKeeper {
  /** What its earlier attempts have left. */
  readonly retry: RetryRecord | undefined;
  readonly isCancelled: boolean;
  /** The missing key. Undefined if the task is plain, and the worker requires a key. */
  readonly keyId?: string | undefined;
}

/**
 * Returns the record with which such a task waits for another try, after about a quarter of the time that it has waited. It
 * keeps the counters, so the try uses no retry, no deferral and no at-most-once start.
 */
export function buildKeyWait(
  task: KeylessTask,
  { now, random }: { readonly now: number; readonly random: Random },
): RetryRecord {
  const { awaitedKeyId: _, ...retry }: RetryRecord = task.retry ?? NOT_STARTED;
  const awaitsKeySince = retry.awaitsKeySince ?? Math.floor(now);
  const delayMs = Math.min(DELAY_MS_MAX, Math.max(DELAY_MS_MIN, (now - awaitsKeySince) / 4));
  const notBefore = Math.ceil(now + delayMs * (1 - random() / 2));
  const keeps = retry.keeps ?? findKeptKeys(task, 'deferral');
  return {
    ...retry,
    awaitsKeySince,
    ...(task.keyId !== undefined && { awaitedKeyId: task.keyId }),
    notBefore,
    // The condition that has woken it still holds, and so would the cancellation. Either would wake it again at once.
    ...(retry.suspended && {
      suspended: { until: notBefore, ...(retry.suspended.retriesStep && { retriesStep: true }) },
    }),
    ...(task.isCancelled && { cleaningUp: true }),
    ...(keeps.length > 0 && { keeps }),
  };
}
