import { ignoreCodes } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import type { Coordination, WatchListener } from '@reeve/client';
import { retrying } from './retrying.ts';

/** How long `stop` waits for cleanup, in milliseconds. */
const CLEANUP_MS_MAX = 2_000;

/** Retries a cleanup step until it succeeds or the session ends. Waits for it only as long as `waitForCleanup` does. */
export function retryCleanup(client: Coordination, path: string, step: () => Promise<unknown>): Promise<void> {
  return waitForCleanup(client, retrying({ client, path }, step).catch(ignoreCodes('session_over')));
}

/**
 * Waits for cleanup work for at most two seconds, and only while the client is connected. After that, the work
 * continues in the background and its errors are ignored.
 *
 * @throws any error that the work throws during the wait
 */
export function waitForCleanup(client: Coordination, work: Promise<unknown>): Promise<void> {
  return new Promise((resolve, reject) => {
    const finish = () => {
      clearTimeout(timer);
      unsubscribe();
      resolve();
    };
    const timer = setTimeout(finish, CLEANUP_MS_MAX);
    const unsubscribe = client.onSession(finish);
    work.catch(reject).finally(finish);
    if (client.state !== 'connected') finish();
  });
}

/** Removes a one-shot watch. On servers without `removeWatches`, the watch stays until it fires. */
export async function disarm(client: Coordination, path: string, listener: WatchListener): Promise<void> {
  await client.unwatch(path, listener).catch(ignoreCodes('engine_unsupported'));
}

export async function deleteIfExists(client: Coordination, path: string): Promise<void> {
  await client.delete(path).catch(ignoreCodes('no_node'));
}
