import { silent } from '@reeve/base';
import { ReeveError, resolveNamespace, resolveTarget, translateError } from '@reeve/sdk/connecting';
import { type Handler, handlersOf } from '@reeve/sdk/handlers';
import { addToProgram, leaveProgram, programMetrics } from '../metrics/process-metrics.ts';
import { WorkerMetrics } from '../metrics/worker-metrics.ts';
import type { ProgramWorker, RunningWorker } from '../worker/running-worker.ts';
import { startWorker } from '../worker/worker.ts';
import { completeSettings, WorkerOptionsError, type WorkerSettings } from '../worker/worker-options.ts';
import { telling, tellingLogger } from './error-listener.ts';
import { createInProcessPool } from './in-process-pool.ts';
import type { ProgramWorkerOptions } from './program-worker-options.ts';
import { ShutdownSignals } from './shutdown-signals.ts';

const CONCURRENCY = 10;
const SIGNALS: readonly NodeJS.Signals[] = ['SIGTERM', 'SIGINT'];

/** Starts a worker whose handlers run in this process. Resolves when it is registered. */
export async function runInProcess(options: ProgramWorkerOptions): Promise<ProgramWorker> {
  const handlers = usable(options.handlers);
  const settings = settingsOf(options);
  const { logger } = settings;
  const { signals: wanted = SIGNALS } = options;
  const onError = listenerOf(options);
  const signals = new ShutdownSignals(wanted);
  const metrics = new WorkerMetrics({ logger, namespace: resolveNamespace(options) });
  const told = onError === undefined ? handlers : telling(handlers, onError);
  try {
    const worker = await startWorker({ ...settings, onAttempt: (attempt) => metrics.count(attempt) }, (events) =>
      createInProcessPool(
        { ...settings, handlers: told, adjustResult: (result) => signals.adjustResult(result) },
        events,
      ),
    );
    signals.listen(() => worker.drain());
    metrics.watch(worker);
    return inProgram(worker, signals, metrics);
  } catch (error) {
    throw translateError(error, settings.connect, settings.root);
  }
}

function settingsOf(options: ProgramWorkerOptions): WorkerSettings {
  const { handlers: _, concurrency = CONCURRENCY, onError: __, signals: ___, ...given } = options;
  const onError = listenerOf(options);
  const logger = options.logger ?? silent;
  const known = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
  const told = onError === undefined ? logger : tellingLogger(logger, onError);
  try {
    return completeSettings({ ...known, ...resolveTarget(options), concurrency, logger: told });
  } catch (error) {
    throw error instanceof WorkerOptionsError ? illegal(error.message) : error;
  }
}

/** What it throws in its turn is the program's own matter, and reaches nothing of ours. */
function listenerOf({ onError }: ProgramWorkerOptions): ProgramWorkerOptions['onError'] {
  return onError && ((error, facts) => queueMicrotask(() => onError(error, facts)));
}

/** The handlers of an object, by name. @throws ReeveError when there is none, or one that needs its own process */
function usable(given: ProgramWorkerOptions['handlers']): ReadonlyMap<string, Handler> {
  const handlers = handlersOf(given ?? {});
  const isolated = [...handlers].find(([, { isolate }]) => isolate === true);
  if (handlers.size === 0) throw illegal('there is no handler: write runWorker({ handlers: { resize } })');
  if (isolated === undefined) return handlers;
  const advice = 'Leave "isolate" out, or run it by "reeve worker --handlers".';
  throw illegal(`the handler ${isolated[0]} wants a process of its own, which a program cannot give it`, advice);
}

function illegal(message: string, advice?: string): ReeveError {
  return new ReeveError({ code: 'invalid_argument', ...(advice === undefined ? {} : { advice }) }, message);
}

/** The same worker, with its metrics; once it has left, the signals of the program are none of its business. */
function inProgram(worker: RunningWorker, signals: ShutdownSignals, { registry }: WorkerMetrics): ProgramWorker {
  addToProgram(registry);
  const left = async () => {
    signals.close();
    await leaveProgram(registry);
  };
  return {
    get workerId() {
      return worker.workerId;
    },
    report: () => worker.report(),
    metrics: programMetrics,
    drain: () => worker.drain().finally(left),
    stop: () => worker.stop().finally(left),
  };
}
