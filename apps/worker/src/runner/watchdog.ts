import { workerData } from 'node:worker_threads';
import { monotonicMs } from '@reeve/attempts/attempt/monotonic-clock';
import { RunnerLease } from './runner-lease.ts';

/**
 * Runs in its own thread, because handlers may block the main one. Kills the whole process group when the worker dies,
 * or fails to renew the lease because it is paused or cannot reach the coordinator.
 */
const { descriptor, graceMs } = workerData as { readonly descriptor: number; readonly graceMs: number };

/** The grace period after the worker has died. */
const ORPHAN_MS_MAX = 100;

const lease: RunnerLease = new RunnerLease(descriptor, {
  onExpired: () => process.kill(-process.pid, 'SIGKILL'),
  // No result can be recorded any more, and the tasks must have stopped here before they are reassigned.
  onClose: () => lease.shorten(monotonicMs() + Math.min(graceMs, ORPHAN_MS_MAX)),
});
