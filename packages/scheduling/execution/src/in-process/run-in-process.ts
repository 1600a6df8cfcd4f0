import { silent } from '@reeve/base';
import { ReeveError, resolveNamespace, resolveTarget, translateError } from '@reeve/sdk/connecting';
import { type Handler, handlersOf } from '@reeve/sdk/handlers';
import { processMetrics, registerWorkerMetrics, retireWorkerMetrics } from '../metrics/process-metrics.ts';
import { WorkerMetrics } from '../metrics/worker-metrics.ts';
import type { ProgramWorker, RunningWorker } from '../worker/running-worker.ts';
import { startWorker } from '../worker/worker.ts';
import { completeSettings, WorkerOptionsError, type WorkerSettings } from '../worker/worker-options.ts';
import { loggerWithErrorListener, withErrorListener } from './error-listener.ts';
import { createInProcessPool } from './in-process-pool.ts';
import type { ProgramWorkerOptions } from './program-worker-options.ts';
import { ShutdownSignals } from './shutdown-signals.ts';

const CONCURRENCY = 10;
const SIGNALS: readonly NodeJS.Signals[] = ['SIGTERM', 'SIGINT'];

/** Starts a worker whose handlers run in this process. Resolves when it is registered. */
export async function runInProcess(options: ProgramWorkerOptions): Promise<ProgramWorker> {
  const handlers = validateHandlers(options.handlers);
  const settings = resolveSettings(options);
  const { logger } = settings;
  const { signals: wanted = SIGNALS } = options;
  const onError = deferErrorListener(options);
  const signals = new ShutdownSignals(wanted);
  const metrics = new WorkerMetrics({ logger, namespace: resolveNamespace(options) });
  const observed = onError === undefined ? handlers : withErrorListener(handlers, onError);
  try {
    const worker = await startWorker({ ...settings, onAttempt: (attempt) => metrics.count(attempt) }, (events) =>
      createInProcessPool(
        { ...settings, handlers: observed, adjustResult: (result) => signals.adjustResult(result) },
        events,
      ),
    );
    signals.listen(() => worker.drain());
    metrics.watch(worker);
    return toProgramWorker(worker, signals, metrics);
  } catch (error) {
    throw translateError(error, settings.connect, settings.root);
  }
}

function resolveSettings(options: ProgramWorkerOptions): WorkerSettings {
  const { handlers: _, concurrency = CONCURRENCY, onError: __, signals: ___, ...given } = options;
  const onError = deferErrorListener(options);
  const logger = options.logger ?? silent;
  const known = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
  const observed = onError === undefined ? logger : loggerWithErrorListener(logger, onError);
  try {
    return completeSettings({ ...known, ...resolveTarget(options), concurrency, logger: observed });
  } catch (error) {
    throw error instanceof WorkerOptionsError ? invalidArgument(error.message) : error;
  }
}

/** Calls the listener outside of the worker's code, so that its own errors reach the application. */
function deferErrorListener({ onError }: ProgramWorkerOptions): ProgramWorkerOptions['onError'] {
  return onError && ((error, facts) => queueMicrotask(() => onError(error, facts)));
}

/** @throws ReeveError if there is no handler, or one requires its own process */
function validateHandlers(given: ProgramWorkerOptions['handlers']): ReadonlyMap<string, Handler> {
  const handlers = handlersOf(given ?? {});
  const isolated = [...handlers].find(([, { isolate }]) => isolate === true);
  if (handlers.size === 0)
    throw invalidArgument('At least one handler is required, as in runWorker({ handlers: { resize } })');
  if (isolated === undefined) return handlers;
  const advice = 'Remove "isolate", or run the handler with "reeve worker --handlers".';
  throw invalidArgument(`The handler "${isolated[0]}" sets "isolate", which runWorker() does not support`, advice);
}

function invalidArgument(message: string, advice?: string): ReeveError {
  return new ReeveError({ code: 'invalid_argument', ...(advice === undefined ? {} : { advice }) }, message);
}

/** Adds `metrics()`, and removes the signal listeners when the worker stops. */
function toProgramWorker(worker: RunningWorker, signals: ShutdownSignals, { registry }: WorkerMetrics): ProgramWorker {
  registerWorkerMetrics(registry);
  const cleanUp = async () => {
    signals.close();
    await retireWorkerMetrics(registry);
  };
  return {
    get workerId() {
      return worker.workerId;
    },
    report: () => worker.report(),
    metrics: processMetrics,
    drain: () => worker.drain().finally(cleanUp),
    stop: () => worker.stop().finally(cleanUp),
  };
}
