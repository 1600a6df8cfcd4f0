import type { Backoff } from '@reeve/base';

/** Between a worker's tries of a request to the coordinator. */
export const retryBackoff: Backoff = { baseMs: 50, factor: 2, ceilingMs: 2_000, jitter: 0.5 };
