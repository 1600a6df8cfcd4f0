import type { ProgramWorker, ProgramWorkerOptions } from '@reeve/execution/in-process-options';

export type {
  ProgramWorker,
  ProgramWorkerOptions,
  RunningWorker,
  WorkerErrorFacts,
  WorkerReport,
} from '@reeve/execution/in-process-options';

/**
 * Runs handlers in this very process, many at a time, as a worker of Reeve. Resolves when it takes tasks; a session that is
 * lost later is followed by another.
 *
 * @example
 * const worker = await runWorker({ handlers: { resize }, concurrency: 50 });
 */
export async function runWorker(options: ProgramWorkerOptions): Promise<ProgramWorker> {
  // Programs that only submit tasks need none of it.
  const { runInProcess } = await import('@reeve/execution/in-process');
  return runInProcess(options);
}
