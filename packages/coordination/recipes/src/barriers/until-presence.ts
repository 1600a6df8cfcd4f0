import { deferred } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { retryCleanup } from '../recipe/cleanup.ts';
import { retryOrAbort } from '../recipe/retrying.ts';
import { duringSession, raceWithAbort } from '../recipe/waiting.ts';

/** The condition to wait for: that a znode exists, or that it does not. */
export interface Presence {
  readonly path: string;
  readonly is: 'there' | 'gone';
}

/**
 * Waits until a znode exists or is gone, and returns its stat if it exists. Leaves no watch behind.
 *
 * @throws RecipeError `session_over`, or the abort reason of `stopped`
 * @throws ClientError if the server rejects a request
 */
export function untilPresence(client: Coordination, { path, is }: Presence, stopped: AbortSignal) {
  return duringSession({ client, path, stopped }, async (wanted) => {
    let changed = deferred();
    const watch = () => changed.resolve();
    try {
      for (; ; changed = deferred()) {
        const stat = await retryOrAbort({ client, path, stopped: wanted }, () => client.exists(path, { watch }));
        if ((stat !== undefined) === (is === 'there')) return stat;
        await raceWithAbort(wanted, path, changed.promise);
      }
    } finally {
      await retryCleanup(client, path, () => client.unwatch(path, watch));
    }
  });
}
