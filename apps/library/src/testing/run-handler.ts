import {
  checkTask,
  defineWorker,
  type Handler,
  type HandlerContext,
  type HandlerDefinition,
  type HandlerFunction,
  type HandlerParts,
  isWorkerDefinition,
  ReeveError,
  type WorkerDefinition,
} from '@reeve/sdk';
import type { HandlerRun, RunHandlerOptions } from './run-handler-types.ts';
import { TestRun } from './test-run.ts';

/**
 * Runs a handler as a worker would, but in this process and without a server. The payload and the result pass through
 * JSON and the handler's schemas, and timeouts, cancellation and retries apply. Works under fake timers, where
 * timeouts follow the fake clock.
 *
 * @example
 * expect(await runHandler(resize, { file: 'a.png' }, { timeoutMs: 100 })).toMatchObject({ outcome: 'succeeded' });
 */
export async function runHandler(
  name: string,
  payload: unknown,
  options: RunHandlerOptions & { readonly worker: WorkerDefinition },
): Promise<HandlerRun>;
export async function runHandler<Input, Payload, Result>(
  handler: Handler<Input, Payload, Result>,
  payload: Input,
  options?: RunHandlerOptions,
): Promise<HandlerRun<Result>>;
export async function runHandler<Payload, Result>(
  handler: HandlerDefinition<Payload, Payload, Result>,
  payload: Payload,
  options?: RunHandlerOptions,
): Promise<HandlerRun<Result>>;
export async function runHandler<Payload, Result>(
  handler: (payload: Payload, context: HandlerContext) => Result | Promise<Result>,
  payload: Payload,
  options?: RunHandlerOptions,
): Promise<HandlerRun<Result>>;
export async function runHandler(
  handler: Subject,
  payload: unknown,
  options: RunHandlerOptions = {},
): Promise<HandlerRun> {
  // Rejects a payload that could not be submitted.
  checkTask({ handler: UNNAMED, payload });
  const { worker } = options;
  if (worker !== undefined && !isWorkerDefinition(worker)) {
    throw new ReeveError({ code: 'invalid_argument' }, 'The option worker must be the result of defineWorker().');
  }
  const own = defineWorker({ handlers: toHandlers(handler, worker?.handlers ?? {}), middleware: options.middleware });
  const middleware = [...(worker?.middleware ?? []), ...(own.middleware ?? [])];
  return new TestRun({ ...own, middleware, onError: worker?.onError }, options).run(payload);
}

type Subject = string | HandlerParts<unknown, unknown, unknown> | HandlerFunction;

const UNNAMED = 'handler';

/** Returns the handler under test, keyed by its name. */
function toHandlers(subject: Subject, listed: WorkerDefinition['handlers']): object {
  if (typeof subject !== 'string') {
    const name = Object.keys(listed).find((key) => listed[key] === subject) ?? subject?.name;
    return { [name || UNNAMED]: subject };
  }
  if (Object.hasOwn(listed, subject)) return { [subject]: listed[subject] };
  const known = Object.keys(listed).join(', ') || 'none';
  const message = `Unknown handler "${subject.slice(0, 200)}". Handlers in the option worker: ${known}.`;
  throw new ReeveError({ code: 'invalid_argument' }, message);
}
