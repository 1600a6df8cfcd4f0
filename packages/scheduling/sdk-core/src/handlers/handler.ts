import type { Devices, ScheduleTick, Shard, TaskId } from '@reeve/tasks';
import { type Emit, type EventDefinition, inheritFromEvent, type TaskEmitOptions } from '../events/event.ts';
import type { HandlerDefaults, HostResults } from '../options/submit-options.ts';
import { ReeveError } from '../reeve-error.ts';
import type { TaskHandle } from '../results/task-handle.ts';
import type { SubmitHandlerOptions } from '../submit/task-request.ts';
import type { AsStored } from './as-stored.ts';
import { isClass, isInstance } from './classes.ts';
import { isDurable, revealMembers } from './durable-mark.ts';
import type { Named } from './handler-reference.ts';
import type { OmittedPayload, PayloadInput } from './payload-types.ts';
import type { Schema } from './schema.ts';
import type { CheckedPaths } from './sensitive-paths.ts';
import type { TaskLogger } from './task-logger.ts';

/** The members that the contexts of plain and durable handlers share. */
export interface TaskContext {
  readonly taskId: TaskId;
  readonly queue: string;
  /** The attempt number, starting at 1. */
  readonly attempt: number;
  /** How many earlier attempts threw `RetryAfter`. */
  readonly deferrals: number;
  /** When the task was submitted, in milliseconds since the epoch. */
  readonly submittedAt: number;
  /** How many retries remain if this attempt fails; 0 in the last attempt. */
  readonly retriesLeft: number;
  readonly workerId: string;
  /**
   * The fencing token of this attempt, which increases with every attempt. Send it with each write to an external
   * system, and reject writes that carry an older token.
   */
  readonly fence: number;
  /** The schedule run that submitted the task. `at` is the scheduled time. */
  readonly schedule?: ScheduleTick | undefined;
  /** With the option `shards`: the part of the work that this task does. `index` runs from 0 to `count` - 1. */
  readonly shard?: Shard | undefined;
  /** The ids of the devices that this attempt holds, such as `{ gpu: ['1'] }`. */
  readonly devices?: Devices | undefined;
  /** Aborted when the task is cancelled or times out, or when the worker may have lost ownership of it. */
  readonly signal: AbortSignal;
  /** The name of the handler. */
  readonly handler: string;
  /** The tags that the task was submitted with. */
  readonly tags: Readonly<Record<string, string>>;
  /** A pino-style logger bound to the task: `logger.info({ to }, 'email sent')`. */
  readonly logger: TaskLogger;
  /**
   * Reports progress from 0 to 1, with an optional note: `progress(0.4, 'page 12 of 30')`. Cheap enough to call often.
   * Only the latest value is kept, on a best-effort basis.
   */
  readonly progress: (fraction: number, note?: string) => void;
  /** Writes a line to the attempt's log, like `console.log`. `reeve tasks logs` shows it. */
  readonly log: (...values: readonly unknown[]) => void;
  /**
   * Returns the stream with this name. A durable handler may write to it only inside steps. When an attempt or a step runs
   * again, its earlier chunks are void.
   *
   * @example
   * const answer = context.stream<string>('answer');
   * for await (const token of tokens) await answer.write(token);
   */
  readonly stream: <Value = unknown>(name: string) => StreamWriter<ChunkInput<Value>>;
  /** Replaces the task's published state with up to 64 KiB of JSON, or throws `stream_invalid`. Cheap enough to call often. */
  readonly publish: (state: unknown) => void;
  /**
   * Emits an event once for this task, however often it is retried or replayed. To emit one event several times, give each
   * emit a `key`. In a durable handler it is a step. The tasks of the subscribers are not children.
   *
   * @example
   * await context.emit(invoicePaid, { invoiceId }, { key: invoiceId });
   */
  readonly emit: Emit<TaskEmitOptions>;
}

/** Options for submitting a child task. */
export interface ChildOptions extends SubmitHandlerOptions {
  /**
   * An idempotency key within the parent, such as `'thumbnail'`. A later attempt that uses the same key gets the same
   * task, even with a different payload. By default, children are identified by submit order.
   */
  readonly childKey?: string;
}

/** Submits a child task by handler reference or name, like `reeve.submit`. */
export interface SubmitChild {
  <Input, Payload, Result>(
    handler: NamedHandler<Input, Payload, Result>,
    payload: Input,
    options: ChildOptions & { readonly shards: number },
  ): Promise<TaskHandle<readonly Result[]>>;
  <Input, Payload, Result>(
    handler: NamedHandler<Input, Payload, Result>,
    payload: Input,
    options: ChildOptions & { readonly eachHost: true },
  ): Promise<TaskHandle<HostResults<Result>>>;
  <Input, Payload, Result>(
    handler: NamedHandler<Input, Payload, Result>,
    payload: Input,
    options?: ChildOptions,
  ): Promise<TaskHandle<Result>>;
  <Input, Payload, Result>(
    handler: NamedHandler<Input, Payload, Result>,
    ...payload: OmittedPayload<Input>
  ): Promise<TaskHandle<Result>>;
  (handler: string, payload?: unknown, options?: ChildOptions): Promise<TaskHandle>;
}

/** What a stream of `Value` takes. Bare bytes arrive as text, so they fit only a stream of strings. */
type ChunkInput<Value> = Value extends Uint8Array ? never : string extends Value ? Value | Uint8Array : Value;

/** A named stream of the running task. */
export interface StreamWriter<Value = unknown> {
  /**
   * Appends a chunk of up to 64 KiB of JSON, or throws `stream_invalid`. Await it: it waits while many chunks are not stored
   * yet. A step or an attempt succeeds only once all its chunks are stored.
   */
  readonly write: (value: Value) => Promise<void>;
}

/** The second argument of a handler: information about the attempt, and functions to call while it runs. */
export interface RunContext extends TaskContext {
  /** The last checkpoint that an earlier attempt passed to `save`, if any. */
  readonly saved?: unknown;
  /**
   * Saves a checkpoint for the next attempt: at most 32 MiB of JSON, replacing the previous one. It is durable once the
   * promise resolves. Rejects with `state_invalid`, with `aborted` once `signal` has fired, or with `attempt_over` if this
   * attempt no longer owns the task.
   *
   * @example
   * for (let page = Number(saved ?? 0); page < pages; page += 1) {
   *   await index(page, { signal });
   *   await save(page + 1);
   * }
   */
  readonly save: (state: unknown) => Promise<void>;
  /**
   * Submits a child task through the worker's connection. A later attempt that submits the same children in the same
   * order gets the existing tasks and their results. A handler does not occupy a slot while it awaits a result.
   *
   * @example
   * const children = await Promise.all(files.map((file) => submit(resize, { file })));
   * return Promise.all(children.map((child) => child.result()));
   */
  readonly submit: SubmitChild;
}

/** The argument of `handler()`. */
export interface HandlerParts<Input, Payload, Result> {
  /** The name that tasks refer to. Defaults to the export name. Required for submitting by reference. */
  readonly name?: string;
  /** The event that it subscribes to, or its name. Each emit then creates a task for it. `payload` defaults to the event's schema. */
  readonly on?: string | EventDefinition<Input, Payload>;
  /** Validates and may transform the payload before each attempt. An invalid payload fails the task without retries. */
  readonly payload?: Schema<Input, Payload>;
  /** Validates the return value of `run` before it is stored. */
  readonly result?: Schema<unknown, unknown>;
  /**
   * Task options for every submit that passes this handler object; the submit's own options take precedence. Workers also
   * apply `retries`, `backoff`, `backoffMax` and `timeout` to tasks that were submitted by name without them.
   */
  readonly defaults?: HandlerDefaults;
  /**
   * Paths in the payload and the result, such as `['card', 'user.email']`, that the console, its HTTP API and webhooks
   * mask. Arrays are traversed, and a path covers everything below it. This is not encryption.
   */
  readonly sensitive?: readonly string[];
  /**
   * Runs each attempt in a dedicated process, even with `--concurrency`. Use it for CPU-bound code or code that may
   * crash.
   */
  readonly isolate?: boolean;
  /** The maximum number of concurrent attempts of this handler per worker. */
  readonly concurrency?: number;
  /** Runs one attempt. The return value is the task's result, and a thrown error fails the attempt. */
  run(payload: Payload, context: RunContext): Result | Promise<Result>;
}

/** The options from which the types of a payload are inferred. */
export type TypedBy<Input, Payload> =
  { readonly payload: Schema<Input, Payload> } | { readonly on: EventDefinition<Input, Payload> };

interface WithPaths<Paths extends readonly string[], Value> {
  readonly sensitive?: Paths & NoInfer<CheckedPaths<Paths, Value>>;
}

/** A function that runs one attempt. */
export type HandlerFunction<Payload = unknown, Result = unknown> = HandlerParts<Payload, Payload, Result>['run'];

// A global symbol, so that two copies of this package recognize each other's handlers.
const mark = Symbol.for('reeve.handler');

/** A handler created by `handler()`. */
export interface Handler<Input = unknown, Payload = unknown, Result = unknown>
  extends HandlerParts<Input, Payload, Result> {
  /** Tests call this through `runHandler()` from `reeve/testing`, which provides the context. */
  run(payload: Payload, context: TaskContext): Result | Promise<Result>;
  readonly [mark]: true;
}

/** A handler with a name, which can be submitted by reference. */
export type NamedHandler<Input, Payload, Result> = Handler<Input, Payload, Result> & Named;

/**
 * The type that `handler()` returns for a named handler. Calling `run` directly gives its return value; a submitted
 * task gives an equal value.
 */
export type DeclaredHandler<Input, Payload, Result> = Pick<Handler<Input, Payload, Result>, 'run'> &
  NamedHandler<Input, Payload, AsStored<Result>>;

/**
 * Declares a handler. The payload and result types are inferred.
 *
 * @example
 * export const resize = handler({
 *   name: 'resize',
 *   payload: z.object({ file: z.string(), width: z.number() }),
 *   run: async ({ file, width }, { signal }) => ({ bytes: await shrink(file, width, signal) }),
 * });
 */
export function handler<Input, Payload, Result, const Paths extends readonly string[] = readonly string[]>(
  parts: HandlerParts<Input, Payload, Result> & Named & TypedBy<Input, Payload> & WithPaths<Paths, Input | Result>,
): DeclaredHandler<Input, Payload, Result>;
export function handler<Payload, Result, const Paths extends readonly string[] = readonly string[]>(
  parts: HandlerParts<Payload, Payload, Result> & Named & WithPaths<Paths, Payload | Result>,
): DeclaredHandler<PayloadInput<Payload>, Payload, Result>;
export function handler<Input, Payload, Result, const Paths extends readonly string[] = readonly string[]>(
  parts: HandlerParts<Input, Payload, Result> & WithPaths<Paths, Payload | Result>,
): Handler<Input, Payload, Result>;
export function handler<Input, Payload, Result>(
  parts: HandlerParts<Input, Payload, Result>,
): Handler<Input, Payload, Result> {
  // Fail early for JavaScript callers; otherwise every attempt would fail.
  if (typeof parts?.run !== 'function') {
    const advice = "Example: handler({ name: 'resize', run: async (payload) => … }).";
    throw new ReeveError({ code: 'invalid_argument', advice }, 'A handler requires a `run` function.');
  }
  // A class instance inherits `run`, which a spread would drop, and needs its own `this` for private fields.
  return {
    ...parts,
    ...(inheritFromEvent(parts) as object),
    ...(isInstance(parts) && { run: parts.run.bind(parts), [Symbol.for('reeve.handler.instance')]: true }),
    [mark]: true,
  };
}

/** Whether a value was created by `handler()` or `durableHandler()`. */
export function isHandler(value: unknown): value is Handler {
  if (typeof value !== 'object' || value === null) return false;
  return (value as Partial<Handler>)[mark] === true || isDurable(value);
}

/**
 * Collects the handlers of a module by name: exports created by `handler()` and exported functions, but no classes. A default export
 * counts only if it has a name of its own; a plain function also has to be the module's only handler.
 */
export function handlersOf(module: Readonly<Record<string, unknown>>): ReadonlyMap<string, Handler> {
  const found = new Map<string, Handler>();
  // The functions of a class instance are its helpers and dependencies.
  const isExposed = (value: unknown) => typeof value === 'function' && !isClass(value) && !isInstance(module);
  for (const [key, value] of Object.entries(module)) {
    const one = isExposed(value) ? handler({ run: value as HandlerFunction }) : value;
    if (!isHandler(one)) continue;
    const name = one.name ?? key;
    if (name !== 'default') found.set(name, revealMembers(one));
  }
  const main = module.default;
  // An anonymous default export is named "default" or "".
  if (found.size > 0 || typeof main !== 'function' || isClass(main) || main.name === '' || main.name === 'default')
    return found;
  return new Map([[main.name, handler({ run: main as HandlerFunction })]]);
}

/**
 * Throw this from a handler to fail the task immediately, without retries.
 *
 * @example throw new DoNotRetry(`File ${file} does not exist`);
 */
export class DoNotRetry extends Error {
  override readonly name = 'DoNotRetry';
  /** Identifies the error across process boundaries and copies of this package. */
  readonly code = 'do_not_retry';
}
