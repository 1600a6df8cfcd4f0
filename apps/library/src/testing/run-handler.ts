import { copyArgument } from '@reeve/base';
import { APPLICATION_VALUES } from '@reeve/base/values';
import {
  checkTask,
  type DurableHandler,
  defineWorker,
  type Handler,
  type HandlerFunction,
  type HandlerParts,
  isWorkerDefinition,
  type OmittedPayload,
  type RunContext,
  type WorkerDefinition,
} from '@reeve/sdk';
import { encodePayload, FALLBACK_HANDLER, isDurable } from '@reeve/sdk-core/in-handler';
import { invalidArgument, quoteValue } from '@reeve/sdk-core/submit/argument-checks';
import type { DurableRun, RunDurableOptions } from './durable-run-types.ts';
import { runDurable } from './run-durable.ts';
import type { HandlerRun, RunHandlerOptions } from './run-handler-types.ts';
import { takeRunOptions } from './run-options.ts';
import { TestRun } from './test-run.ts';

/**
 * Runs a handler as a worker would, but in this process and without a server. The payload and the result pass through
 * their stored form and the handler's schemas, and timeouts, cancellation and retries apply. Works under fake timers, where
 * timeouts follow the fake clock. A durable handler runs in virtual time, so its sleeps and waits take no real time.
 *
 * @example
 * expect(await runHandler(resize, { file: 'a.png' }, { timeoutMs: 100 })).toMatchObject({ outcome: 'succeeded' });
 */
export async function runHandler(
  name: string,
  payload: unknown,
  options: RunHandlerOptions & { readonly worker: WorkerDefinition },
): Promise<HandlerRun>;
export async function runHandler(
  name: string,
  payload: unknown,
  options: RunDurableOptions & { readonly worker: WorkerDefinition },
): Promise<DurableRun>;
export async function runHandler<Input, Payload, Result>(
  handler: DurableHandler<Input, Payload, Result>,
  payload: Input,
  options?: RunDurableOptions<Result>,
): Promise<DurableRun<Result>>;
export async function runHandler<Input, Payload, Result>(
  handler: Handler<Input, Payload, Result>,
  payload: Input,
  options?: RunHandlerOptions,
): Promise<HandlerRun<Result>>;
export async function runHandler<Payload, Result>(
  handler: HandlerParts<Payload, Payload, Result>,
  payload: Payload,
  options?: RunHandlerOptions,
): Promise<HandlerRun<Result>>;
export async function runHandler<Payload, Result>(
  handler: (payload: Payload, context: RunContext) => Result | Promise<Result>,
  payload: Payload,
  options?: RunHandlerOptions,
): Promise<HandlerRun<Result>>;
export async function runHandler<Input, Payload, Result>(
  handler: DurableHandler<Input, Payload, Result>,
  ...payload: OmittedPayload<Input>
): Promise<DurableRun<Result>>;
export async function runHandler<Input, Payload, Result>(
  handler: Handler<Input, Payload, Result>,
  ...payload: OmittedPayload<Input>
): Promise<HandlerRun<Result>>;
export async function runHandler(
  handler: Subject,
  value?: unknown,
  given: RunHandlerOptions | RunDurableOptions = {},
): Promise<HandlerRun | DurableRun> {
  const [payload, options] = [copyArgument(value), takeRunOptions(given)];
  const { worker } = options;
  if (worker !== undefined && !isWorkerDefinition(worker)) {
    throw invalidArgument('The option worker must be the result of defineWorker().');
  }
  const own = defineWorker({ handlers: toHandlers(handler, worker?.handlers ?? {}), middleware: options.middleware });
  // Rejects a payload that could not be submitted.
  checkTask({ handler: Object.keys(own.handlers)[0] ?? UNNAMED, payload });
  const middleware = [...(worker?.middleware ?? []), ...(own.middleware ?? [])];
  const stored = encodePayload(APPLICATION_VALUES, { payload });
  const definition = { ...own, middleware, onError: worker?.onError };
  if (Object.values(own.handlers).some(isDurable)) return runDurable(definition, stored, options);
  const misplaced = DURABLE_OPTIONS.find((name) => (options as RunDurableOptions)[name] !== undefined);
  if (misplaced === undefined) return new TestRun(definition, options).run(stored);
  throw invalidArgument(
    `The option ${quoteValue(misplaced)} requires a handler that was declared with durableHandler().`,
  );
}

type Subject = string | Handler | HandlerParts<unknown, unknown, unknown> | HandlerFunction;

const DURABLE_OPTIONS = ['signals', 'cancelAfter', 'stopAfter', 'steps', 'crashTest'] as const;

const UNNAMED = 'handler';

/** Returns the handler under test, keyed by its name. */
function toHandlers(subject: Subject, listed: WorkerDefinition['handlers']): object {
  if (typeof subject !== 'string') {
    // A definition holds a copy of a durable handler, with the same function.
    const isSubject = (one: Handler) => one === subject || (isDurable(one) && one.run === (subject as Handler)?.run);
    const name = Object.entries(listed).find(([, one]) => isSubject(one))?.[0] ?? subject?.name;
    return { [name || UNNAMED]: subject };
  }
  if (Object.hasOwn(listed, subject)) return { [subject]: listed[subject] };
  const fallback = listed[FALLBACK_HANDLER];
  if (fallback !== undefined) return { [subject]: { ...fallback, name: subject } };
  const known = Object.keys(listed).join(', ') || 'none';
  throw invalidArgument(`Unknown handler "${subject.slice(0, 200)}". Handlers in the option worker: ${known}.`);
}
