import type { ProgramWorker, ProgramWorkerOptions, WorkerRunSettings } from '@reeve/execution/in-process-options';
import type { WorkerDefinition } from '@reeve/sdk';

export type {
  ProgramWorker,
  ProgramWorkerOptions,
  RunningWorker,
  WorkerErrorFacts,
  WorkerReport,
  WorkerRunSettings,
} from '@reeve/execution/in-process-options';

/**
 * Runs a worker definition in this process.
 *
 * @example
 * const worker = await runWorker(defineWorker({ handlers: { resize } }), { concurrency: 50 });
 */
export async function runWorker(
  definition: WorkerDefinition & Omit<WorkerRunSettings, 'onError'>,
  settings?: WorkerRunSettings,
): Promise<ProgramWorker>;
/**
 * Starts a worker that runs handlers concurrently in this process. Resolves when it accepts tasks. It reconnects by
 * itself if its session is lost.
 *
 * @example
 * const worker = await runWorker({ handlers: { resize }, concurrency: 50 });
 */
export async function runWorker(options: ProgramWorkerOptions): Promise<ProgramWorker>;
export async function runWorker(
  given: ProgramWorkerOptions | WorkerDefinition,
  settings?: WorkerRunSettings,
): Promise<ProgramWorker> {
  // Loaded lazily, because applications that only submit tasks do not need it.
  const { runInProcess } = await import('@reeve/execution/in-process');
  return runInProcess(given, settings);
}
