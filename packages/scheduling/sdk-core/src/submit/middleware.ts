import { copyArgument, type Deferred, deferred, toTemporalText } from '@reeve/base';
import { SPEC_DEFAULTS } from '@reeve/tasks';
import { resolveOptions } from '../options/resolve-options.ts';
import type { TaskHandle } from '../results/task-handle.ts';
import { invalidArgument, quoteValue, withRequestIndex } from './argument-checks.ts';
import { checkTask } from './check-task.ts';
import type { CommandRequest, HandlerRequest, TaskRequest } from './task-request.ts';

type Fields = HandlerRequest & CommandRequest;

/**
 * The task that is being submitted, with its handler's defaults applied and its durations under their `…Ms` names. It
 * has `handler` and `payload`, or `argv` for a command. An emit has `event` and `payload`, and takes only the options of an
 * emit. Assign a field to change the task.
 */
export type SubmitContext = { -readonly [Name in keyof Fields]?: Fields[Name] } & {
  queue: string;
  readonly event?: string;
};

/**
 * Wraps each submit of a connection. `next()` stores the task and resolves with its handle. Throw to reject the submit.
 *
 * @example
 * const tagTenant: SubmitMiddleware = (task, next) => {
 *   task.tags = { ...task.tags, tenant: currentTenant() };
 *   return next();
 * };
 */
export type SubmitMiddleware = (context: SubmitContext, next: () => Promise<TaskHandle>) => unknown;

/** @throws ReeveError `invalid_argument` unless the value is an array of functions */
export function requireMiddleware(value: unknown): void {
  if (Array.isArray(value) && value.every((one) => typeof one === 'function')) return;
  const advice = 'Example: middleware: [async (task, next) => next()].';
  throw invalidArgument(`\`middleware\` must be an array of functions; got ${quoteValue(value)}.`, { advice });
}

/** Runs the middleware around `send`, the first one outermost. A middleware cannot hide that the submit failed. */
export function submitThrough<Handle extends TaskHandle>(
  middleware: readonly SubmitMiddleware[],
  request: TaskRequest,
  send: (request: TaskRequest) => Promise<Handle>,
  emit?: { readonly event: string },
): Promise<Handle> {
  const context = { ...resolveOptions(copyArgument(request)), ...emit, queue: request.queue ?? SPEC_DEFAULTS.queue };
  replaceTemporalValues(context);
  const run = async (index: number): Promise<Handle> => {
    const current = middleware[index];
    if (current === undefined) return send({ ...context } as TaskRequest);
    let result: Promise<Handle> | undefined;
    await current(context, () => {
      result = run(index + 1);
      // The rejection is returned below, even if the middleware does not await it.
      result.catch(() => {});
      return result;
    });
    if (result !== undefined) return result;
    const message = `Submit middleware ${index + 1} returned without calling next(), so the task was not submitted.`;
    throw invalidArgument(message, { advice: 'Return next(), or throw to reject the task.' });
  };
  return run(0);
}

type SendAll = (requests: readonly TaskRequest[]) => AsyncIterable<readonly TaskHandle[]>;

/**
 * Runs the middleware around each task of a stream. A task enters the middleware once the previous one has called
 * `next()`, which keeps their order. After an error, the earlier tasks are yielded first.
 */
export async function* submitManyThrough(
  middleware: readonly SubmitMiddleware[],
  requests: Iterable<TaskRequest> | AsyncIterable<TaskRequest>,
  { batchMax, sendAll }: { readonly batchMax: number; readonly sendAll: SendAll },
): AsyncGenerator<readonly TaskHandle[]> {
  const batcher = new Batcher(sendAll);
  const results: Promise<TaskHandle>[] = [];
  let count = 0;
  try {
    for await (const request of requests) {
      const queued = deferred<undefined>();
      const index = count++;
      const result = submitThrough(middleware, request, (changed) => {
        try {
          checkTask(changed);
        } catch (error) {
          throw withRequestIndex(error, requests, index);
        }
        queued.resolve(undefined);
        return batcher.add(changed);
      });
      await Promise.race([queued.promise, result]);
      results.push(result);
      if (results.length === batchMax) yield await Promise.all(results.splice(0));
    }
  } catch (error) {
    if (results.length > 0) yield await Promise.all(results);
    throw error;
  }
  if (results.length > 0) yield await Promise.all(results);
}

/** Sends the tasks that arrive within one turn of the event loop together, and one batch at a time. */
class Batcher {
  readonly #sendAll: SendAll;
  readonly #waiting: { readonly request: TaskRequest; readonly result: Deferred<TaskHandle> }[] = [];
  #lastFlush: Promise<void> = Promise.resolve();

  constructor(sendAll: SendAll) {
    this.#sendAll = sendAll;
  }

  add(request: TaskRequest): Promise<TaskHandle> {
    const result = deferred<TaskHandle>();
    if (this.#waiting.push({ request, result }) === 1) {
      setImmediate(() => {
        this.#lastFlush = this.#lastFlush.then(() => this.#flush());
      });
    }
    return result.promise;
  }

  async #flush(): Promise<void> {
    const batch = this.#waiting.splice(0);
    try {
      for await (const handles of this.#sendAll(batch.map(({ request }) => request))) {
        for (const handle of handles) batch.shift()?.result.resolve(handle);
      }
    } catch (error) {
      for (const { result } of batch) result.reject(error);
    }
  }
}

/** `SubmitContext` has no Temporal types, so a middleware receives the equivalent strings. */
function replaceTemporalValues(context: Record<string, unknown>): void {
  for (const name of ['runAt', 'retain', 'debounce']) {
    const value = context[name];
    if (typeof value !== 'object' || value === null) continue;
    const fields = Object.entries(value);
    context[name] = fields.some(([, field]) => typeof field === 'object')
      ? Object.fromEntries(fields.map(([key, field]) => [key, toTemporalText(field)]))
      : toTemporalText(value);
  }
}
