import type { Context } from '@reeve/command/context';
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
