import os from 'node:os';
import { usageError } from '../cli-error.ts';

/** Where both want a processor, whoever steps back so far gets a quarter of it. */
const BESIDE_COORDINATOR = 5;
const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])(:\d+)?$/;

/**
 * Lowers the priority of this process and of those that it starts, never raises it. Unless told how far, it does so on
 * the machine of its coordinator alone: all other tasks wait for that one. With 0 it leaves the priority as it is.
 */
export function stepBack(connect: string, told?: number): void {
  const niceness = told ?? nicenessBeside(connect);
  if (niceness === 0) return;
  try {
    if (niceness > os.getPriority()) os.setPriority(niceness);
  } catch {
    // A sandbox may forbid it. Where nobody has asked for it, the worker does without.
    if (told === undefined) return;
    const advice = 'Leave --nice out, or allow it: systemd forbids it by SystemCallFilter=~@resources.';
    throw usageError(`--nice ${told}: this process may not change its priority`, advice);
  }
}

function nicenessBeside(connect: string): number {
  const [servers = ''] = connect.split('/');
  return servers.split(',').every((server) => LOOPBACK.test(server.trim())) ? BESIDE_COORDINATOR : 0;
}
