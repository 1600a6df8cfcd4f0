import { findDurationAdvice, parseDurationMs, toTemporalText } from '@reeve/base';
import { BATCH_WAIT_MS_MAX, type BatchPolicy, BUNDLE_SIZE_MAX } from '@reeve/tasks/task';
import type { TemporalDuration } from '../options/temporal-types.ts';
import { invalidArgument, quoteValue } from '../submit/argument-checks.ts';
import type { AsStored } from './as-stored.ts';
import { BATCH_MARK } from './batch-mark.ts';
import {
  type Handler,
  type HandlerParts,
  handler,
  type NamedHandler,
  type TaskContext,
  type TypedBy,
} from './handler.ts';
import type { Named } from './handler-reference.ts';
import type { PayloadInput } from './payload-types.ts';

const DEFAULT_WAIT_MS = 1_000;
const EXAMPLE =
  "Example: batchHandler({ name: 'embed', size: 100, wait: '1s', by: 'tenant', run: async (chunks) => … }).";

/** The task behind one payload of a batch. */
export type BatchItem = Pick<
  TaskContext,
  'taskId' | 'attempt' | 'retriesLeft' | 'deferrals' | 'submittedAt' | 'fence' | 'tags'
>;

/** The second argument of a batch handler. Its output and progress appear in every task of the batch. */
export interface BatchContext
  extends Pick<TaskContext, 'handler' | 'queue' | 'workerId' | 'devices' | 'logger' | 'log' | 'progress'> {
  /** The value of the tag `by`, which all tasks of the batch share. */
  readonly key: string | undefined;
  /** The tasks, in the order of the payloads. */
  readonly items: readonly BatchItem[];
  /** Aborted when the call times out, all its tasks are cancelled, or the worker may have lost them. */
  readonly signal: AbortSignal;
}

/** How the tasks of a batch handler are grouped. */
export interface BatchOptions {
  /** The most payloads in one call, from 1 to 1,000. */
  readonly size: number;
  /** How long a task waits for its batch to fill, in milliseconds or as a duration, up to an hour. Default: `'1s'`. */
  readonly wait?: number | string | TemporalDuration | undefined;
  /** The name of a tag, such as `'tenant'`. The tasks of a batch have the same value, and a task without the tag fails. */
  readonly by?: string | undefined;
}

/** The argument of `batchHandler()`. The schemas apply to each payload and each result, and `concurrency` counts calls. */
export interface BatchHandlerParts<Input, Payload, Returned>
  extends Omit<HandlerParts<Input, Payload, unknown>, 'run'>,
    BatchOptions {
  /**
   * Runs one batch. Returns nothing, or one outcome for each payload: its result, or an `Error` that fails only its task.
   * A thrown error fails the attempt of every task, but `DoNotRetry` splits the batch until the cause is alone.
   * Outcomes are matched by position, so the array of payloads is frozen.
   */
  readonly run: (payloads: readonly Payload[], context: BatchContext) => Returned | Promise<Returned>;
}

/** What a batch handler may return. */
export type BatchOutcomes = readonly unknown[] | ReturnType<() => void>;

/** The result of one task, given what its batch handler returns. */
export type ItemResult<Returned> = Returned extends readonly (infer Outcome)[] ? Exclude<Outcome, Error> : undefined;

/**
 * Declares a handler that gets the payloads of several tasks in one call, which takes one slot and one token of a rate
 * limit. Callers submit ordinary tasks, each with its own result, retries and cancellation.
 *
 * @example
 * export const embed = batchHandler({
 *   name: 'embed',
 *   size: 100,
 *   run: (texts: readonly string[], { signal }) => api.embed(texts, { signal }),
 * });
 */
export function batchHandler<Input, Payload, Returned extends BatchOutcomes>(
  parts: BatchHandlerParts<Input, Payload, Returned> & Named & TypedBy<Input, Payload>,
): NamedHandler<Input, Payload, AsStored<ItemResult<Returned>>>;
export function batchHandler<Payload, Returned extends BatchOutcomes>(
  parts: BatchHandlerParts<Payload, Payload, Returned> & Named,
): NamedHandler<PayloadInput<Payload>, Payload, AsStored<ItemResult<Returned>>>;
export function batchHandler<Input, Payload, Returned extends BatchOutcomes>(
  parts: BatchHandlerParts<Input, Payload, Returned>,
): Handler<Input, Payload, ItemResult<Returned>>;
export function batchHandler(parts: BatchHandlerParts<unknown, unknown, unknown>): Handler {
  if (typeof parts?.run !== 'function')
    throw invalidArgument(`A batch handler requires a \`run\` function. ${EXAMPLE}`);
  const { size: _size, wait: _wait, by: _by, ...common } = parts;
  const run = () => {
    throw invalidArgument('A batch handler cannot be called directly. Use runBatch() from reeve/testing.');
  };
  const batching = { policy: toPolicy(parts), run: parts.run.bind(parts) };
  return Object.assign(handler({ ...common, run }), { [BATCH_MARK]: batching });
}

function toPolicy({ size, wait = DEFAULT_WAIT_MS, by }: BatchOptions): BatchPolicy {
  if (!Number.isInteger(size) || size < 1 || size > BUNDLE_SIZE_MAX)
    throw invalidArgument(
      `"size" must be a whole number from 1 to ${BUNDLE_SIZE_MAX}; got ${quoteValue(size)}. ${EXAMPLE}`,
    );
  const text = toTemporalText(wait);
  const waitMs = typeof text === 'string' ? parseDurationMs(text) : wait;
  if (typeof waitMs !== 'number' || !(waitMs >= 0 && waitMs <= BATCH_WAIT_MS_MAX)) {
    const advice = findDurationAdvice(wait) ?? EXAMPLE;
    throw invalidArgument(`"wait" must be a duration of at most an hour; got ${quoteValue(wait)}. ${advice}`);
  }
  if (by !== undefined && (typeof by !== 'string' || by === ''))
    throw invalidArgument(
      `"by" must be the name of a tag, because payloads may be encrypted; got ${typeof by === 'function' ? 'a function' : quoteValue(by)}. Write by: 'tenant', and submit with { tags: { tenant } }.`,
    );
  return { size, waitMs: Math.ceil(waitMs), ...(by !== undefined && { by }) };
}
