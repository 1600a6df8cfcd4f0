import type { Client } from '@reeve/client';
import type { Context, SessionOptions } from '@reeve/command/context';
import { withClient } from '@reeve/command/context';
import { EXIT_CODES } from '@reeve/command/exit-codes';

/**
 * Returns immediately if shutdown is requested before `work` calls `started`. Until then, for example while connecting,
 * there is nothing to clean up.
 */
export function untilStopped<T>(
  { stop }: Context,
  work: (started: () => void) => Promise<T>,
): Promise<T | typeof EXIT_CODES.interrupted> {
  return new Promise((resolve, reject) => {
    const leave = () => resolve(EXIT_CODES.interrupted);
    if (stop.aborted) return leave();
    stop.addEventListener('abort', leave, { once: true });
    work(() => stop.removeEventListener('abort', leave)).then(resolve, reject);
  });
}

/** Like `withClient`, but a stop request ends the wait for the session. */
export function withClientUntilStopped<T>(
  context: Context,
  work: (client: Client) => Promise<T>,
  options?: SessionOptions,
): Promise<T | typeof EXIT_CODES.interrupted> {
  return untilStopped(context, (started) => {
    const run = (client: Client) => {
      started();
      return work(client);
    };
    return withClient(context, run, options);
  });
}
