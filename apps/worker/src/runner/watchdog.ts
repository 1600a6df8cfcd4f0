import { workerData } from 'node:worker_threads';
import { monotonicMs } from '@reeve/execution/clock';
import { RunnerLease } from './runner-lease.ts';

/*
 * A thread beside the handlers, which may block theirs. It ends the whole process group when the worker has not
 * renewed the lease in time (the worker is stopped, or cannot reach the coordinator), or when the worker is gone.
 */
const { descriptor, graceMs } = workerData as { readonly descriptor: number; readonly graceMs: number };

/** So long an orphan may take to stop well, milliseconds. */
const ORPHAN_MS_MAX = 100;

const lease: RunnerLease = new RunnerLease(descriptor, {
  onOver: () => process.kill(-process.pid, 'SIGKILL'),
  // Nobody takes a result any more, and until all has ended here no task of the dead worker may run elsewhere.
  onClose: () => lease.shorten(monotonicMs() + Math.min(graceMs, ORPHAN_MS_MAX)),
});
