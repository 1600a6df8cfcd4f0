import { abortError } from '@reeve/attempts/attempt/attempt-result';
import { CodedError, type Logger, messageOf, silent } from '@reeve/base';
import { type HostedHandler, isThenable } from '@reeve/durable/hosts/run-handler';
import { logHookFailure, WorkerHooks } from '@reeve/durable/hosts/worker-hooks';
import {
  isNextServer,
  ReeveError,
  resolveNamespace,
  resolveSecurity,
  resolveTarget,
  translateError,
} from '@reeve/sdk-core/connecting';
import { openKeyring } from '@reeve/sdk-core/encryption';
import {
  defineWorker,
  type FailedAttempt,
  type HandlerFunction,
  handlersOf,
  isWorkerDefinition,
  type RunContext,
  StepFailedError,
  type WorkerDefinition,
} from '@reeve/sdk-core/handlers';
import { requireKnownOptions, warnOnce } from '@reeve/sdk-core/in-handler';
import { processMetrics, registerWorkerMetrics, retireWorkerMetrics } from '../metrics/process-metrics.ts';
import { WorkerMetrics } from '../metrics/worker-metrics.ts';
import type { ProgramWorker, RunningWorker } from '../worker/running-worker.ts';
import { startWorker } from '../worker/worker.ts';
import { completeSettings, WorkerOptionsError, type WorkerSettings } from '../worker/worker-options.ts';
import { withReleaseVariable } from '../worker/worker-release.ts';
import { isCallerAborted } from './in-process-executor.ts';
import { createInProcessPool } from './in-process-pool.ts';
import type { ProgramWorkerOptions, WorkerRunSettings } from './program-worker-options.ts';
import { ShutdownSignals } from './shutdown-signals.ts';

const CONCURRENCY = 10;
const SIGNALS: readonly NodeJS.Signals[] = ['SIGTERM', 'SIGINT'];
const STALE_HANDLERS =
  '"next dev" does not reload the handlers of runWorker(), so tasks run the old code until you restart it. In development, run them with "reeve up --handlers FILE --watch" instead.';

/** Starts a worker whose handlers run in this process. Resolves when it is registered. */
export async function runInProcess(
  given: ProgramWorkerOptions | WorkerDefinition,
  more: WorkerRunSettings = {},
): Promise<ProgramWorker> {
  const { definition, settings: options } = splitArguments(given, more);
  const settings = resolveSettings(options);
  if (isNextServer() && process.env.NODE_ENV === 'development') warnOnce(STALE_HANDLERS, 'REEVE_STALE_HANDLERS');
  const { logger } = settings;
  const { signals: wanted = SIGNALS } = options;
  const onError = deferErrorListener(options);
  const signals = new ShutdownSignals(wanted);
  const metrics = new WorkerMetrics({ logger, namespace: resolveNamespace(options) });
  const hooks = new WorkerHooks((failure) => {
    logHookFailure(logger, failure);
    // The default logger is silent, and the failure must not be.
    if (options.logger === undefined) process.emitWarning(`${failure.hook} failed: ${failure.reason}`, 'ReeveWarning');
  });
  const stopHooks = () => hooks.stop(settings.graceMs);
  const handlers = hooks.attach(definition);
  const observed = onError === undefined ? handlers : withErrorListener(handlers, onError);
  signals.listen();
  await hooks.start(definition).catch((error: unknown) => {
    signals.close();
    throw error;
  });
  try {
    const worker = await startWorker({ ...settings, onAttempt: (attempt) => metrics.count(attempt) }, (events) =>
      createInProcessPool(
        { ...settings, handlers: observed, adjustResult: (result) => signals.adjustResult(result) },
        events,
      ),
    );
    signals.setDrain(() => worker.drain().finally(stopHooks));
    metrics.watch(worker);
    return toProgramWorker(worker, metrics, () => {
      signals.close();
      return stopHooks();
    });
  } catch (error) {
    signals.close();
    await stopHooks();
    throw translateError(toArgumentError(error), settings.connect, settings.root, 'worker');
  }
}

function resolveSettings(options: WorkerRunSettings): WorkerSettings {
  const { concurrency = CONCURRENCY, onError: _, signals: __, ...given } = options;
  const onError = deferErrorListener(options) ?? (options.logger === undefined ? warnOnceIfUnregistered() : undefined);
  const logger = options.logger ?? silent;
  const secured = { ...withReleaseVariable(given), ...resolveSecurity(options) };
  const known = Object.fromEntries(Object.entries(secured).filter(([, value]) => value !== undefined));
  const observed = onError === undefined ? logger : loggerWithErrorListener(logger, onError);
  try {
    const settings = completeSettings({ ...known, ...resolveTarget(options), concurrency, logger: observed });
    return { ...settings, keyring: openKeyring(options.encryption) };
  } catch (error) {
    throw toArgumentError(error);
  }
}

function toArgumentError(error: unknown): unknown {
  return error instanceof WorkerOptionsError ? new ReeveError({ code: 'invalid_argument' }, error.message) : error;
}

/** The default logger is silent, and a worker that waits for the coordinators must not be. */
function warnOnceIfUnregistered(): OnError {
  let hasWarned = false;
  return (error, { event }) => {
    if (hasWarned || event !== 'registration_failed') return;
    hasWarned = true;
    process.emitWarning(messageOf(error), 'ReeveWarning');
  };
}

/** Calls the listener outside of the worker's code, so that its own errors reach the application. */
function deferErrorListener({ onError }: WorkerRunSettings): ProgramWorkerOptions['onError'] {
  return onError && ((error, facts) => queueMicrotask(() => onError(error, facts)));
}

/** Adds `metrics()`, and awaits `onStopped` when the worker has stopped. */
function toProgramWorker(
  worker: RunningWorker,
  { registry }: WorkerMetrics,
  onStopped: () => Promise<void>,
): ProgramWorker {
  registerWorkerMetrics(registry);
  const cleanUp = async () => {
    await onStopped();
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

type OnError = NonNullable<ProgramWorkerOptions['onError']>;

type Facts = Partial<Record<'event' | 'code' | 'reason', string>>;

/** A warning of an in-process worker. `code` is the log event. */
class WorkerProblem extends CodedError<{ readonly code: string }> {}

/** Wraps handlers so that `onError` receives what they throw. */
function withErrorListener(
  handlers: ReadonlyMap<string, HostedHandler>,
  onError: OnError,
): ReadonlyMap<string, HostedHandler> {
  const reported = new WeakSet<object>();
  const wrapped = [...handlers].map(([name, one]) => {
    const report = (error: unknown, context: RunContext): never => {
      const { taskId, handler = name, attempt } = context;
      if (!isAbortedByShutdown(context)) onError(error, { event: 'handler_failed', taskId, handler, attempt });
      if (error instanceof StepFailedError) reported.add(error);
      throw error;
    };
    // A step that nothing awaits fails its task although the handler has returned.
    const onFailure = (error: unknown, failed: FailedAttempt) => {
      const { taskId, handler, attempt, code } = failed;
      if (code === 'step_failed' && !reported.has(error as object))
        onError(error, { event: 'handler_failed', taskId, handler, attempt });
      one.onFailure?.(error, failed);
    };
    // Not async, so that a synchronous handler still needs no promise.
    const run: HandlerFunction = (payload, context) => {
      try {
        const value = one.run(payload, context);
        return isThenable(value) ? Promise.resolve(value).catch((error: unknown) => report(error, context)) : value;
      } catch (error) {
        return report(error, context);
      }
    };
    return [name, { ...one, run, onFailure }] as const;
  });
  return new Map(wrapped);
}

function isAbortedByShutdown(context: RunContext): boolean {
  return isCallerAborted() && messageOf(context.signal.reason) === abortError('draining').message;
}

/** Wraps a logger so that `onError` receives its warnings and errors, except for those of handlers. */
function loggerWithErrorListener(logger: Logger, onError: OnError): Logger {
  const forward = (level: 'warn' | 'error') => (facts: Facts, message: string) => {
    logger[level](facts, message);
    const { event = 'worker_problem', code, reason, ...rest } = facts;
    if (event === 'task_log' || (event === 'task_failed' && (code === 'handler_failed' || code === 'step_failed')))
      return;
    const text = reason === undefined ? message : `${message}: ${reason}`;
    onError(new WorkerProblem({ ...facts, code: event }, text), { ...rest, event });
  };
  const [debug, info] = [logger.debug.bind(logger), logger.info.bind(logger)];
  return { debug, info, warn: forward('warn'), error: forward('error') };
}

/** The arguments of `runWorker()`, separated into what to run and how to run it. */
interface SplitArguments {
  readonly definition: WorkerDefinition;
  readonly settings: WorkerRunSettings;
}

const SETTINGS = [
  'connect',
  'root',
  'namespace',
  'auth',
  'tls',
  'encryption',
  'logger',
  'concurrency',
  'queues',
  'name',
  'fleet',
  'release',
  'pinnedOnly',
  'labels',
  'resources',
  'devices',
  'sessionTimeoutMs',
  'startTimeoutMs',
  'graceMs',
  'drainMs',
  'resultBytesMax',
  'signals',
  'onError',
] satisfies (keyof WorkerRunSettings)[];

/** @throws ReeveError if there is no handler, or one requires its own process */
function splitArguments(given: ProgramWorkerOptions | WorkerDefinition, more: WorkerRunSettings): SplitArguments {
  const { handlers, middleware, onStart, onStop, ...rest } = given;
  requireKnownOptions(rest, { of: 'runWorker()', known: [...SETTINGS, 'handlers', 'middleware', 'onStart', 'onStop'] });
  requireKnownOptions(more, { of: 'runWorker()', known: SETTINGS });
  if (isWorkerDefinition(given)) {
    // Defined again, because an application may have spread the definition and replaced parts of it.
    const { onError: _, ...settings } = rest;
    const definition = defineWorker({ handlers, middleware, onStart, onStop, onError: given.onError });
    return { definition: requireShared(definition), settings: { ...settings, ...more } };
  }
  // Plain options may hold a whole module, whose other exports are skipped.
  const found = handlersOf(handlers ?? {});
  if (found.size === 0) {
    const message = 'At least one handler is required, as in runWorker({ handlers: { resize } })';
    throw new ReeveError({ code: 'invalid_argument', advice: 'For class instances, use defineWorker().' }, message);
  }
  const definition = defineWorker({ handlers: Object.fromEntries(found), middleware, onStart, onStop });
  return { definition: requireShared(definition), settings: { ...(rest as WorkerRunSettings), ...more } };
}

function requireShared(definition: WorkerDefinition): WorkerDefinition {
  const isolated = Object.entries(definition.handlers).find(([, { isolate }]) => isolate === true);
  if (isolated === undefined) return definition;
  const advice = 'Remove "isolate", or run the handler with "reeve worker --handlers".';
  const message = `The handler "${isolated[0]}" sets "isolate", which runWorker() does not support`;
  throw new ReeveError({ code: 'invalid_argument', advice }, message);
}
