import type { ChildProcess } from 'node:child_process';
import { signalGroup } from '@reeve/base/platform';
import { setTimeout } from '@reeve/base/timers';

export interface ProcessEnd {
  readonly code: number | null;
  readonly signal: string | null;
  /** Set if the process could not be started. */
  readonly startError?: Error;
}

/** Calls `listener` once, when the leader of a process group has ended and its pipes are read, which takes at most `drainMs`. */
export function onProcessEnd(child: ChildProcess, drainMs: number, listener: (end: ProcessEnd) => void): void {
  let timer: NodeJS.Timeout | undefined;
  let hasEnded = false;
  const end = (exit: ProcessEnd) => {
    if (hasEnded) return;
    hasEnded = true;
    clearTimeout(timer);
    // Without file descriptors, a process that failed to start has no `stdio`.
    for (const stream of child.stdio ?? []) stream?.destroy();
    listener(exit);
  };
  child.once('error', (startError) => end({ code: null, signal: null, startError }));
  child.once('exit', (code, signal) => {
    // Background processes die with their leader. One that has left the group may keep the pipes open.
    signalGroup(child.pid, 'SIGKILL');
    timer = setTimeout(() => end({ code, signal }), drainMs);
  });
  child.once('close', (code, signal) => end({ code, signal }));
}
