import { completeOptions, type RunningWorker, startWorker, type WorkerOptions } from '@reeve/execution';
import { createProcessPool } from './executors/process-pool.ts';

/** Starts a worker that runs attempts in child processes. Resolves when it is registered. It reconnects by itself. */
export async function runWorker(options: WorkerOptions): Promise<RunningWorker> {
  const settings = completeOptions(options);
  const { handlers: modules, resultBytesMax, graceMs, memoryMaxMb, recycleTasks, recycleMemoryMb } = settings;
  const poolOptions = {
    ...settings,
    settings: { modules, resultBytesMax, graceMs, memoryMaxMb, recycleTasks, recycleMemoryMb },
  };
  return startWorker(settings, (events) => createProcessPool(poolOptions, events));
}
