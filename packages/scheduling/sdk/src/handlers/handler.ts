import type { ScheduleTick, TaskId } from '@reeve/tasks';
import { ReeveError } from '../reeve-error.ts';
import type { TaskHandle } from '../results/task-handle.ts';
import type { SubmitHandlerOptions } from '../submit/task-request.ts';
import type { AsJson } from './as-json.ts';
import type { Schema } from './schema.ts';

/** What an attempt knows of itself. */
export interface TaskContext {
  readonly taskId: TaskId;
  readonly queue: string;
  /** Which attempt this is, counted from 1. */
  readonly attempt: number;
  readonly workerId: string;
  /**
   * The fencing token of this attempt (the czxid of its assignment): it only grows from attempt to attempt. Hand it to
   * whatever you write to, and let that refuse a smaller one than it has seen.
   */
  readonly fence: number;
  /** The tick of a schedule that the task is for; `at` is the moment that was meant. */
  readonly schedule?: ScheduleTick | undefined;
  /** What `save` was given last by an earlier attempt; undefined where there is nothing. */
  readonly saved?: unknown;
  /** Fires when the task was cancelled, its time is up, or the worker can no longer be sure that it still owns it. */
  readonly signal: AbortSignal;
}

/** Options of a task that a handler submits. */
export interface ChildOptions extends SubmitHandlerOptions {
  /**
   * What this child is to its parent, such as `'thumbnail'`: a later attempt that says it again gets the same task, whatever
   * else it asks for. Unless given, children are known by the order in which they are submitted.
   */
  readonly childKey?: string;
}

/** Submits a task for a handler, by reference or by name, as `reeve.submit` does. */
export interface SubmitChild {
  <Input, Payload, Result>(
    handler: NamedHandler<Input, Payload, Result>,
    payload: Input,
    options?: ChildOptions,
  ): Promise<TaskHandle<Result>>;
  (handler: string, payload?: unknown, options?: ChildOptions): Promise<TaskHandle>;
}

/** What a handler is given: what its attempt knows of itself, and what it can do while it runs. */
export interface AttemptContext extends TaskContext {
  /**
   * Saves a state for the next attempt, should there be one: JSON of at most 64 KiB, in place of what was saved before.
   * Once it resolves, no crash loses it. Rejects with the code `state_invalid`, or with `attempt_over` when the task is no
   * longer this attempt's.
   *
   * @example
   * for (let page = Number(saved ?? 0); page < pages; page += 1) {
   *   await index(page);
   *   await save(page + 1);
   * }
   */
  readonly save: (state: unknown) => Promise<void>;
  /**
   * Shows people how far the attempt is, from 0 to 1, with a few words: `progress(0.4, 'page 12 of 30')`. Cheap: call it as
   * often as you like. Only the last one matters, and it may be lost.
   */
  readonly progress: (fraction: number, note?: string) => void;
  /** Writes a line to the log of the attempt, as `console.log` does: `reeve tasks logs` shows it. */
  readonly log: (...values: readonly unknown[]) => void;
  /**
   * Submits a task, as `reeve.submit` does, without a connection of its own. A later attempt that submits the same children
   * in the same order finds those that are there, and what has come of them. While the handler waits for a result, it holds
   * no slot.
   *
   * @example
   * const children = await Promise.all(files.map((file) => submit(resize, { file })));
   * return Promise.all(children.map((child) => child.result()));
   */
  readonly submit: SubmitChild;
}

/** The parts of a handler, as given to `handler()`. */
export interface HandlerParts<Input, Payload, Result> {
  /** What tasks call it by; the name of the export unless given. Needed to submit by the handler itself. */
  readonly name?: string;
  /** Checks (and may transform) the payload before the attempt runs; a task that does not fit fails at once. */
  readonly payload?: Schema<Input, Payload>;
  /** Checks what `run` returned before it is recorded. */
  readonly result?: Schema<unknown, unknown>;
  /** Gives each attempt a process of its own, in workers with `--concurrency` too: for code that computes, or may crash. */
  readonly isolate?: boolean;
  /** The most attempts of it that one worker runs at the same time. */
  readonly concurrency?: number;
  /** Runs one attempt. What it returns is recorded as JSON; what it throws is recorded as the attempt's error. */
  run(payload: Payload, context: AttemptContext): Result | Promise<Result>;
}

/** A function that runs one attempt. */
export type HandlerFunction<Payload = unknown, Result = unknown> = HandlerParts<Payload, Payload, Result>['run'];

// Registered, so that handlers are known across two copies of this package.
const mark = Symbol.for('reeve.handler');

/** User code that runs attempts; made by `handler()`. */
export interface Handler<Input = unknown, Payload = unknown, Result = unknown>
  extends HandlerParts<Input, Payload, Result> {
  /** A test may call it with what an attempt knows alone. */
  run(payload: Payload, context: TaskContext): Result | Promise<Result>;
  readonly [mark]: true;
}

interface Named {
  readonly name: string;
}

/** A handler that has a name of its own, so that it can be submitted by reference. */
export type NamedHandler<Input, Payload, Result> = Handler<Input, Payload, Result> & Named;

/**
 * What `handler()` makes of parts with a name. Whoever calls `run` gets what it returns; whoever submits a task for it gets
 * what JSON leaves of that.
 */
export type DeclaredHandler<Input, Payload, Result> = Pick<Handler<Input, Payload, Result>, 'run'> &
  NamedHandler<Input, Payload, AsJson<Result>>;

/**
 * Declares a handler; the types of payload and result follow from its parts.
 *
 * @example
 * export const resize = handler({
 *   name: 'resize',
 *   payload: z.object({ file: z.string(), width: z.number() }),
 *   run: async ({ file, width }, { signal }) => ({ bytes: await shrink(file, width, signal) }),
 * });
 */
export function handler<Input, Payload, Result>(
  parts: HandlerParts<Input, Payload, Result> & Named & { readonly payload: Schema<Input, Payload> },
): DeclaredHandler<Input, Payload, Result>;
export function handler<Payload, Result>(
  parts: HandlerParts<Payload, Payload, Result> & Named,
): DeclaredHandler<Payload, Payload, Result>;
export function handler<Input, Payload, Result>(
  parts: HandlerParts<Input, Payload, Result>,
): Handler<Input, Payload, Result>;
export function handler<Input, Payload, Result>(
  parts: HandlerParts<Input, Payload, Result>,
): Handler<Input, Payload, Result> {
  // For callers without types: every attempt would fail.
  if (typeof parts?.run !== 'function') {
    const advice = "Write handler({ name: 'resize', run: async (payload) => … }).";
    throw new ReeveError({ code: 'invalid_argument', advice }, 'a handler has no function "run"');
  }
  return { ...parts, [mark]: true };
}

/** Whether a value was made by `handler()`. */
export function isHandler(value: unknown): value is Handler {
  return typeof value === 'object' && value !== null && (value as Partial<Handler>)[mark] === true;
}

/**
 * The handlers of a loaded module, by name: each export made by `handler()` (by its `name`, else that of the export)
 * and each exported function (by the name of its export). `default` counts only when it names itself; a function does
 * so where there is no other handler.
 */
export function handlersOf(module: Readonly<Record<string, unknown>>): ReadonlyMap<string, Handler> {
  const found = new Map<string, Handler>();
  for (const [key, value] of Object.entries(module)) {
    const one = typeof value === 'function' ? handler({ run: value as HandlerFunction }) : value;
    if (!isHandler(one)) continue;
    const name = one.name ?? key;
    if (name !== 'default') found.set(name, one);
  }
  const main = module.default;
  // One without a name of its own is called "default", or nothing.
  if (found.size > 0 || typeof main !== 'function' || main.name === '' || main.name === 'default') return found;
  return new Map([[main.name, handler({ run: main as HandlerFunction })]]);
}

/**
 * Throw this from a handler when trying again cannot help: the task ends `failed` at once, whatever its retry policy.
 *
 * @example
 * throw new DoNotRetry(`there is no file ${file}`);
 */
export class DoNotRetry extends Error {
  override readonly name = 'DoNotRetry';
  /** How a worker knows it, also across two copies of this package or the border of a process. */
  readonly code = 'do_not_retry';
}
