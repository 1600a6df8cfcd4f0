import { type Backoff, backoffMs } from '@reeve/base';
import { sleep } from '@reeve/base/timers';

/** A copy is accepted with new gaps once it has had this many attempts, and its retries have taken this long. */
const ATTEMPTS_MIN = 3;
const RETRYING_MS_MAX = 60_000;
/** Short, because a pause gives the cluster time to store new blobs, which lengthen the next attempt. */
const BACKOFF: Backoff = { baseMs: 25, factor: 1.5, ceilingMs: 500, jitter: 0.2 };

/**
 * The cluster may delete data between the read of a reference and its copy. A new read then no longer refers to it, and
 * leaves much less to copy. So this repeats `copy` until its only gaps are those of earlier attempts, which are losses.
 */
export async function copyUntilStable<Copy extends { readonly gaps: readonly string[] }>(
  copy: () => Promise<Copy>,
): Promise<Copy> {
  const known = new Set<string>();
  let giveUpAt: number | undefined;
  // A separate function, so that a discarded snapshot is not held in memory during the next attempt.
  const attempt = async (attempts: number) => {
    const result = await copy();
    const fresh = result.gaps.filter((gap) => !known.has(gap));
    for (const gap of fresh) known.add(gap);
    giveUpAt ??= performance.now() + RETRYING_MS_MAX;
    return fresh.length === 0 || (attempts >= ATTEMPTS_MIN && performance.now() >= giveUpAt) ? result : undefined;
  };
  for (let attempts = 1; ; attempts += 1) {
    const result = await attempt(attempts);
    if (result !== undefined) return result;
    await sleep(backoffMs(BACKOFF, attempts, Math.random));
  }
}
