import { ClientError, type Coordination, type RequestOptions } from '@reeve/client';
import { mayHaveHardQuota } from '@reeve/task-store';
import { ReeveError } from '../reeve-error.ts';

const FULL_RETRY_AFTER_MS = 5_000;

/** Whether the error is `QuotaExceeded`, with which both a hard znode quota and a full coordinator refuse a write. */
export function isQuotaError(error: unknown): error is ClientError {
  return error instanceof ClientError && error.code === 'quota_exceeded';
}

/**
 * Returns `coordinator_full` if nothing else explains the error, because no hard quota covers the path. Returns
 * undefined otherwise, and if the server does not answer.
 */
export async function toCoordinatorFull(
  client: Coordination,
  cause: ClientError,
  options: RequestOptions,
): Promise<ReeveError | undefined> {
  if (await mayHaveHardQuota(client, cause.facts.path ?? '', options).catch(() => true)) return undefined;
  const advice = 'Retry later. "reeve status --check" shows the cause. To make room, drain or delete a backlog.';
  const facts = { code: 'coordinator_full', reason: cause.code, retryAfterMs: FULL_RETRY_AFTER_MS, advice } as const;
  const message =
    'The coordinator is full and refuses new work: the cluster has reached its capacity, or a disk is nearly full.';
  return new ReeveError(facts, message, { cause });
}
