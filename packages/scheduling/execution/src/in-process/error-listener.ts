import { CodedError, type Logger } from '@reeve/base';
import type { Handler, HandlerFunction } from '@reeve/sdk/handlers';
import type { ProgramWorkerOptions } from './program-worker-options.ts';

type OnError = NonNullable<ProgramWorkerOptions['onError']>;

type Facts = Partial<Record<'event' | 'code' | 'reason', string>>;

/** A warning of an in-process worker. `code` is the log event. */
class WorkerProblem extends CodedError<{ readonly code: string }> {}

/** Wraps handlers so that `onError` receives what they throw. */
export function withErrorListener(
  handlers: ReadonlyMap<string, Handler>,
  onError: OnError,
): ReadonlyMap<string, Handler> {
  const wrapped = [...handlers].map(([name, one]) => {
    const run: HandlerFunction = async (payload, context) => {
      try {
        return await one.run(payload, context);
      } catch (error) {
        const { taskId, attempt } = context;
        onError(error, { event: 'handler_failed', taskId, handler: name, attempt });
        throw error;
      }
    };
    return [name, { ...one, run }] as const;
  });
  return new Map(wrapped);
}

/** Wraps a logger so that `onError` receives its warnings and errors, except for those of handlers. */
export function loggerWithErrorListener(logger: Logger, onError: OnError): Logger {
  const forward = (level: 'warn' | 'error') => (facts: Facts, message: string) => {
    logger[level](facts, message);
    const { event = 'worker_problem', code, reason, ...rest } = facts;
    if (event === 'task_log' || (event === 'task_failed' && code === 'handler_failed')) return;
    const text = reason === undefined ? message : `${message}: ${reason}`;
    onError(new WorkerProblem({ ...facts, code: event }, text), { ...rest, event });
  };
  const [debug, info] = [logger.debug.bind(logger), logger.info.bind(logger)];
  return { debug, info, warn: forward('warn'), error: forward('error') };
}
