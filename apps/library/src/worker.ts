import type { ProgramWorker, ProgramWorkerOptions } from '@reeve/execution/in-process-options';

export type {
  ProgramWorker,
  ProgramWorkerOptions,
  RunningWorker,
  WorkerErrorFacts,
  WorkerReport,
} from '@reeve/execution/in-process-options';

/**
 * Starts a worker that runs handlers concurrently in this process. Resolves when it accepts tasks. It reconnects by
 * itself if its session is lost.
 *
 * @example
 * const worker = await runWorker({ handlers: { resize }, concurrency: 50 });
 */
export async function runWorker(options: ProgramWorkerOptions): Promise<ProgramWorker> {
  // Loaded lazily, because applications that only submit tasks do not need it.
  const { runInProcess } = await import('@reeve/execution/in-process');
  return runInProcess(options);
}
