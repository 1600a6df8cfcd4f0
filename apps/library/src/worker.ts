import { copyArgument } from '@reeve/base';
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

const DATA_SETTINGS = ['queues', 'labels', 'resources', 'devices', 'signals', 'auth', 'middleware'];

/**
 * Runs a worker definition in this process.
 *
 * @example
 * const worker = await runWorker(defineWorker({ handlers: { resize } }), { concurrency: 50 });
 */
export async function runWorker(
  definition: WorkerDefinition & Omit<WorkerRunSettings, 'onError'>,
  settings?: WorkerRunSettings,
): Promise<ProgramWorker & AsyncDisposable>;
/**
 * Starts a worker that runs handlers concurrently in this process. Resolves when it accepts tasks. It reconnects by
 * itself if its session is lost. With `await using`, it drains at the end of the scope.
 *
 * @example
 * const worker = await runWorker({ handlers: { resize }, concurrency: 50 });
 */
export async function runWorker(options: ProgramWorkerOptions): Promise<ProgramWorker & AsyncDisposable>;
export async function runWorker(
  given: ProgramWorkerOptions | WorkerDefinition,
  settings?: WorkerRunSettings,
): Promise<ProgramWorker & AsyncDisposable> {
  const [own, more] = [takeSettings(given), settings && takeSettings(settings)];
  // Loaded lazily, because applications that only submit tasks do not need it.
  const { runInProcess } = await import('@reeve/execution/in-process');
  const worker = await runInProcess(own, more);
  // Not a member of `ProgramWorker`, because applications implement that interface in their mocks.
  return Object.assign(worker, { [Symbol.asyncDispose]: () => worker.drain() });
}

/** Copies the data among the settings. A logger and the handlers keep their identity. */
function takeSettings<T extends object>(given: T): T {
  const data = Object.entries({ ...given }).filter(([name]) => DATA_SETTINGS.includes(name));
  return { ...given, ...copyArgument(Object.fromEntries(data)) };
}
