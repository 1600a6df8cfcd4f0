import os from 'node:os';
import { usageError } from '@reeve/command/cli-error';

/** At this nice value, a process gets about a quarter of a contended CPU. */
const LOCAL_COORDINATOR_NICE = 5;
const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])(:\d+)?$/;

/**
 * Lowers the CPU priority of this process and its children; never raises it. By default this applies only when the
 * coordinator is local, because all tasks depend on the coordinator. A value of 0 leaves the priority unchanged.
 */
export function lowerProcessPriority(connect: string, nice?: number): void {
  const niceness = nice ?? defaultNiceness(connect);
  if (niceness === 0) return;
  try {
    if (niceness > os.getPriority()) os.setPriority(niceness);
  } catch {
    // A sandbox can forbid this. That is only an error if --nice was given.
    if (nice === undefined) return;
    const advice = 'Remove --nice, or permit the call. Under systemd, SystemCallFilter=~@resources blocks it.';
    throw usageError(`Cannot apply --nice ${nice}: this process is not permitted to change its priority`, advice);
  }
}

function defaultNiceness(connect: string): number {
  const [servers = ''] = connect.split('/');
  return servers.split(',').every((server) => LOOPBACK.test(server.trim())) ? LOCAL_COORDINATOR_NICE : 0;
}
