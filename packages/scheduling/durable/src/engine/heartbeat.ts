import { onAbort } from '@reeve/base/signals';
import { setInterval } from '@reeve/base/timers';

/** Well below the time after which an executor takes the process for blocked. */
const HEARTBEAT_MS = 500;

/**
 * Shows the executor that the process of a cancelled task is not blocked. The attempt then enforces the grace period itself,
 * and its replay and undos may take longer than that. Returns a function that stops the heartbeat.
 */
export function beatOnceCancelled(cancellation: AbortSignal, beat: () => void): () => void {
  let timer: NodeJS.Timeout | undefined;
  const start = () => {
    timer ??= setInterval(beat, HEARTBEAT_MS).unref();
  };
  if (cancellation.aborted) start();
  const unsubscribe = onAbort(cancellation, start);
  return () => {
    unsubscribe();
    clearInterval(timer);
  };
}
