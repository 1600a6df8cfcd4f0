import { inheritFromEvent } from '../events/event.ts';
import { ReeveError } from '../reeve-error.ts';
import type { AsStored } from './as-stored.ts';
import { isInstance } from './classes.ts';
import type { DurableHandlerContext } from './durable-context.ts';
import { DURABLE_MARK } from './durable-mark.ts';
import type { Handler, HandlerParts, NamedHandler, TypedBy } from './handler.ts';
import type { Named } from './handler-reference.ts';
import type { PayloadInput } from './payload-types.ts';

/** The definition of a durable handler, as passed to `durableHandler()`. */
export interface DurableHandlerParts<Input, Payload, Result> extends Omit<HandlerParts<Input, Payload, Result>, 'run'> {
  /**
   * Keeps each task on the release on which it began, along with those of its children that the release serves. Its
   * workers must name their release. Default: false, so that a task resumes on any worker.
   */
  readonly pinned?: boolean;
  /** Runs from the top when the task starts, and again whenever it resumes. The return value is the task's result. */
  run(payload: Payload, context: DurableHandlerContext<NoInfer<Input>>): Result | Promise<Result>;
}

/** A handler created by `durableHandler()`. It is accepted wherever a `Handler` is. */
export interface DurableHandler<Input = unknown, Payload = unknown, Result = unknown>
  extends Handler<Input, Payload, Result> {
  run(payload: Payload, context: DurableHandlerContext): Result | Promise<Result>;
  readonly [DURABLE_MARK]: object;
}

/** The type that `durableHandler()` returns for a named handler, which can be submitted by reference. */
export type DeclaredDurableHandler<Input, Payload, Result> = DurableHandler<Input, Payload, AsStored<Result>> &
  Pick<NamedHandler<Input, Payload, Result>, 'name'>;

/**
 * Declares a durable handler: a function that records its steps, survives crashes and deployments, and can wait for days
 * without occupying a worker.
 *
 * @example
 * export const refund = durableHandler({
 *   run: async (order: Order, context) => {
 *     const answer = await context.waitForSignal('approve', { timeout: '3d' });
 *     if (answer === undefined) return 'expired';
 *     return context.step('pay', ({ idempotencyKey }) => pay(order, idempotencyKey));
 *   },
 * });
 */
export function durableHandler<Input, Payload, Result>(
  parts: DurableHandlerParts<Input, Payload, Result> & Named & TypedBy<Input, Payload>,
): DeclaredDurableHandler<Input, Payload, Result>;
export function durableHandler<Payload, Result>(
  parts: DurableHandlerParts<Payload, Payload, Result> & Named,
): DeclaredDurableHandler<PayloadInput<Payload>, Payload, Result>;
export function durableHandler<Input, Payload, Result>(
  parts: DurableHandlerParts<Input, Payload, Result>,
): DurableHandler<Input, Payload, Result>;
export function durableHandler(parts: DurableHandlerParts<unknown, unknown, unknown>): object {
  if (typeof parts?.run !== 'function') {
    const advice = "Example: durableHandler({ name: 'refund', run: async (order, context) => … }).";
    throw new ReeveError({ code: 'invalid_argument', advice }, 'A durable handler requires a `run` function.');
  }
  if (parts.defaults?.once === true || parts.defaults?.repeat === 'once') {
    const advice = 'Remove "once", and submit the at-most-once work as a child task.';
    throw new ReeveError({ code: 'invalid_argument', advice }, 'A durable handler cannot run at most once.');
  }
  if (parts.pinned !== undefined && typeof parts.pinned !== 'boolean') {
    const advice = 'The worker names the release, with --release or REEVE_RELEASE.';
    throw new ReeveError({ code: 'invalid_argument', advice }, '`pinned` must be true or false.');
  }
  const members = { ...parts, ...inheritFromEvent(parts), run: parts.run.bind(parts) };
  const durable = {
    [DURABLE_MARK]: members,
    ...(isInstance(parts) && { [Symbol.for('reeve.handler.instance')]: true }),
  };
  // Each enumerable function of a default export counts as a plain handler. Some schemas are functions too.
  for (const [key, value] of Object.entries(members)) {
    Object.defineProperty(durable, key, { value, enumerable: typeof value !== 'function' });
  }
  return durable;
}

type StepCause = Error & {
  /** A string or a number, as in the original error. */
  readonly code?: string | number;
  readonly status?: string | number;
  readonly statusCode?: string | number;
};

/**
 * The rejection of `context.step()` after the step's last retry. The first run and every replay get an equal error, so
 * `cause` is a plain `Error` with the `name`, `message`, `code`, `status` and `statusCode` of the original, not an
 * instance of its class.
 */
export class StepFailedError extends Error {
  override readonly name = 'StepFailedError';
  readonly code = 'step_failed';
  /** The name of the step. */
  readonly step: string;
  /** A copy of the error that the step threw. */
  override readonly cause: StepCause;

  constructor(step: string, cause: StepCause) {
    super(`Step ${JSON.stringify(step)} failed: ${cause.message}`);
    this.step = step;
    this.cause = cause;
  }

  /** A worker's copy of this package creates the error, and the application's copy tests it. */
  static override [Symbol.hasInstance](value: unknown): value is StepFailedError {
    const { name, code } = (value ?? {}) as Partial<StepFailedError>;
    return name === 'StepFailedError' && code === 'step_failed';
  }
}
