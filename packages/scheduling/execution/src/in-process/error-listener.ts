import { CodedError, type Logger } from '@reeve/base';
import { handler as declare, type Handler, type HandlerFunction } from '@reeve/sdk/handlers';
import type { ProgramWorkerOptions } from './program-worker-options.ts';

type OnError = NonNullable<ProgramWorkerOptions['onError']>;

type Facts = Partial<Record<'event' | 'code' | 'reason', string>>;

/** Something that a worker within a program warns of: `code` is the event of the log. */
class WorkerProblem extends CodedError<{ readonly code: string }> {}

/** These handlers, and whatever one of them throws is told as it is. */
export function telling(handlers: ReadonlyMap<string, Handler>, onError: OnError): ReadonlyMap<string, Handler> {
  const told = [...handlers].map(([name, one]) => {
    const run: HandlerFunction = async (payload, context) => {
      try {
        return await one.run(payload, context);
      } catch (error) {
        const { taskId, attempt } = context;
        onError(error, { event: 'handler_failed', taskId, handler: name, attempt });
        throw error;
      }
    };
    return [name, declare({ ...one, run })] as const;
  });
  return new Map(told);
}

/** A logger whose warnings and errors are told as well, but for those of handlers, which are told by `telling`. */
export function tellingLogger(logger: Logger, onError: OnError): Logger {
  const passOn = (level: 'warn' | 'error') => (facts: Facts, message: string) => {
    logger[level](facts, message);
    const { event = 'worker_problem', code, reason, ...rest } = facts;
    if (event === 'task_failed' && code === 'handler_failed') return;
    const text = reason === undefined ? message : `${message}: ${reason}`;
    onError(new WorkerProblem({ ...facts, code: event }, text), { ...rest, event });
  };
  const [debug, info] = [logger.debug.bind(logger), logger.info.bind(logger)];
  return { debug, info, warn: passOn('warn'), error: passOn('error') };
}
