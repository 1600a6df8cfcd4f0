import type { TaskId } from '@reeve/tasks';
import { invalidArgument } from '../submit/argument-checks.ts';
import { isInstance } from './classes.ts';
import type { Handler, RunContext } from './handler.ts';
import { listedHandlers } from './listed-handlers.ts';

/** The context of an attempt as middleware sees it. It is the same object that the handler receives. */
export interface MiddlewareContext extends RunContext {
  /** The payload as it was submitted, before the handler's schema has validated it. */
  readonly payload: unknown;
}

/**
 * Wraps each attempt. `next()` runs the remaining middleware and the handler, and resolves to the result. The return
 * value becomes the task's result; returning `undefined` keeps the result or error of `next()`.
 */
export type Middleware = (context: MiddlewareContext, next: () => Promise<unknown>) => unknown;

/** The failed attempt that `onError` is called for. */
export interface FailedAttempt {
  readonly taskId: TaskId;
  readonly handler: string;
  readonly queue: string;
  readonly attempt: number;
  readonly payload: unknown;
  readonly tags: Readonly<Record<string, string>>;
  /** The task error code, such as `handler_failed`, `timed_out` or `payload_invalid`. */
  readonly code: string;
  /** Whether the retry policy allows another attempt. If false, the task has failed for good. */
  readonly willRetry: boolean;
}

/** The argument of `defineWorker()`. */
export interface WorkerParts {
  /**
   * The handlers to expose: an object of handlers by name, a class instance with fields that hold handlers, or an array of
   * named handlers and class instances. A handler is a function, the result of `handler()`, or an object with `run`.
   * The handler named `'*'` runs the tasks of all other names.
   */
  readonly handlers: object;
  /** Wraps every handler. The first one is the outermost. */
  readonly middleware?: readonly Middleware[] | undefined;
  /** Awaited in each process that runs handlers, before its first attempt. If it throws, the process does not start. */
  readonly onStart?: (() => unknown) | undefined;
  /** Awaited in each of these processes after its last attempt, for at most the grace period. */
  readonly onStop?: (() => unknown) | undefined;
  /** Called for each failed attempt, in the process that ran it. It does not change the outcome. */
  readonly onError?: ((error: unknown, attempt: FailedAttempt) => unknown) | undefined;
}

// A global symbol, so that two copies of this package recognize each other's definitions.
const mark = Symbol.for('reeve.worker');

/** Handlers, middleware and hooks for `runWorker()`, `reeve worker --handlers`, `reeve up` and fleets. */
export interface WorkerDefinition extends WorkerParts {
  readonly handlers: Readonly<Record<string, Handler>>;
  readonly [mark]: true;
}

const HOOKS = ['onStart', 'onStop', 'onError'] as const;
const OPTIONS: readonly string[] = ['handlers', 'middleware', ...HOOKS];

/**
 * Defines a worker. Pass the result to `runWorker()`, or export it from the module given to `--handlers`.
 *
 * @example
 * export default defineWorker({ handlers: { sendEmail }, onStart: () => db.connect(), onStop: () => db.end() });
 */
export function defineWorker(parts: WorkerParts): WorkerDefinition {
  const handlers = listedHandlers(parts?.handlers);
  checkParts(parts);
  return {
    handlers: Object.fromEntries(handlers),
    middleware: [...(parts.middleware ?? [])],
    onStart: parts.onStart?.bind(parts),
    onStop: parts.onStop?.bind(parts),
    onError: parts.onError?.bind(parts),
    [mark]: true,
  };
}

/** Whether a value was created by `defineWorker()`. */
export function isWorkerDefinition(value: unknown): value is WorkerDefinition {
  return typeof value === 'object' && value !== null && (value as Partial<WorkerDefinition>)[mark] === true;
}

function checkParts(parts: WorkerParts): void {
  // The other fields of a class instance are its dependencies.
  const unknown = isInstance(parts) ? undefined : Object.keys(parts).find((key) => !OPTIONS.includes(key));
  if (unknown !== undefined) {
    throw invalidArgument(
      `Unknown option "${unknown.slice(0, 200)}" in defineWorker(). The options are ${OPTIONS.join(', ')}. ` +
        'Pass settings such as concurrency and queues to runWorker(definition, settings) or "reeve worker".',
    );
  }
  for (const hook of HOOKS) {
    if (parts[hook] === undefined || typeof parts[hook] === 'function') continue;
    throw invalidArgument(`${hook} must be a function, such as ${hook}: async () => { … }; got ${typeof parts[hook]}.`);
  }
  const { middleware = [] } = parts;
  const wrong = Array.isArray(middleware) ? middleware.findIndex((one) => typeof one !== 'function') : undefined;
  if (wrong === -1) return;
  const got = wrong === undefined ? typeof middleware : `${typeof middleware[wrong]} at index ${wrong}`;
  throw invalidArgument(`middleware must be an array of functions, such as [(context, next) => next()]; got ${got}.`);
}
