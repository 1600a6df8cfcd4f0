import {
  completeOptions,
  type PoolEvents,
  PoolWithWorkflows,
  type RunningWorker,
  startWorker,
  type WorkerOptions,
} from '@reeve/execution';
import { Pool } from './executors/pool.ts';

/**
 * Starts a worker whose attempts run in processes of their own. Resolves when it is registered; a session that is lost
 * later is followed by another.
 */
export async function runWorker(options: WorkerOptions): Promise<RunningWorker> {
  const settings = completeOptions(options);
  const { slots, processes, handlers, resultBytesMax, graceMs, memoryMaxMb, runAs } = settings;
  const { onRunners, onOutput, logger, watch } = settings;
  const own = { slots, processes, watch, memoryMaxMb, user: runAs, logger, onRunners, onOutput };
  const makePool = (events: PoolEvents) =>
    new Pool({ ...own, settings: { modules: handlers, resultBytesMax, graceMs }, ...events });
  return startWorker(settings, (events) => new PoolWithWorkflows({ events, resultBytesMax, makePool }));
}
