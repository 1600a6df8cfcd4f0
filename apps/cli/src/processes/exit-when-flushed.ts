import type { Writable } from 'node:stream';
import { setInterval } from '@reeve/base/timers';

/** Time allowed for closing handles after the command has finished. */
const LINGER_MS = 500;

interface ExitingProcess {
  readonly stdout: Writable;
  exit(): void;
}

/**
 * Exits even if a handle is still open, such as a connection that cannot be closed. A slow reader still receives all of
 * the output, unless the user has stopped the command.
 */
export function exitWhenFlushed(target: ExitingProcess, stop: AbortSignal): void {
  setInterval(() => {
    const isWriting = target.stdout.writable && target.stdout.writableLength > 0;
    if (!isWriting || stop.aborted) target.exit();
  }, LINGER_MS).unref();
}
