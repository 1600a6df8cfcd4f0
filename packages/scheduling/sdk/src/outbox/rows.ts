import { copyArgument, isNestedDeeper, NESTING_MAX } from '@reeve/base';
import { OUTBOX_ROW_VERSION, type TaskId, VALUE_BYTES_MAX } from '@reeve/tasks';
import type { OmittedPayload } from '../handlers/handler.ts';
import type { HandlerInput, HandlerReference } from '../handlers/handler-reference.ts';
import { toFields, toSignalFields } from '../http/submit-tasks.ts';
import { toJson } from '../http/task-writes.ts';
import { mergeDefaults } from '../options/handler-defaults.ts';
import { requireKnownOptions } from '../options/known-options.ts';
import type { SubmitOptions } from '../options/submit-options.ts';
import { ReeveError } from '../reeve-error.ts';
import { invalidArgument, isSubmitSignal, requireText } from '../submit/argument-checks.ts';
import { type AnyNamedHandler, checkedName, requireDurable } from '../submit/handler-name.ts';
import { requireTrimmedNames } from '../submit/request-names.ts';
import type { SubmitSignal } from '../submit/signal-submitter.ts';
import { requireSignallable } from '../submit/signallable.ts';
import type { SubmitArgument } from '../submit/submit-argument.ts';
import { newTaskId, taskIdOf } from '../submit/task-id.ts';
import { buildSpec } from '../submit/task-request.ts';
import { submitTraced } from '../submit/tracing.ts';
import { parseUniqueThen } from '../submit/unique-options.ts';

/** The values of the two columns that an application inserts into its outbox table. */
export type OutboxRow = {
  /** For a task, its id. */
  readonly id: TaskId;
  /** JSON in ASCII, which no character set of a connection can change. */
  readonly request: string;
};

/** The options of `reeve.submit()`, without an `AbortSignal`. */
export interface RowOptions extends Omit<SubmitArgument, 'signal'> {
  /** With `unique`, sends this signal to the durable task that holds the key, or else to the new task. */
  readonly signal?: SubmitSignal | undefined;
}

/** Options for `signalRow`. */
export interface SignalRowOptions {
  /** A task receives only the first of several signals with the same name and id. Default: the id of the row. */
  readonly id?: string | undefined;
  /** The name of the one wait that the signal answers. */
  readonly wait?: string | undefined;
  /** The sender, for the audit log. */
  readonly by?: string | undefined;
}

/**
 * Returns the row that submits a task once its transaction has committed. Pass the handler itself to have its defaults applied
 * and the payload validated, or pass its name. Rejects with `invalid_task`.
 *
 * @example
 * await tx.insert(reeveOutbox).values(await outboxRow(welcome, { email }, { delay: '1h' }));
 */
export function outboxRow<Handler extends HandlerReference>(
  handler: Handler | string,
  payload: HandlerInput<Handler>,
  options?: RowOptions,
): Promise<OutboxRow>;
/** Returns the row of a task that needs no payload. */
export function outboxRow<Handler extends HandlerReference>(
  handler: Handler | string,
  ...payload: OmittedPayload<HandlerInput<Handler>>
): Promise<OutboxRow>;
export async function outboxRow(
  handler: string | HandlerReference,
  value: unknown = null,
  options: RowOptions = {},
): Promise<OutboxRow> {
  const [payload, { signal, ...given }] = copyArgument([value, options] as const);
  if (signal !== undefined && !isSubmitSignal(signal))
    throw invalidArgument('`signal` must be a signal to send, such as { name: "approve" }.');
  let request = { ...(given as SubmitOptions), handler: handler as string, payload };
  if (typeof handler !== 'string') {
    const name = await checkedName(handler as AnyNamedHandler, payload);
    if (signal !== undefined) requireDurable(handler as AnyNamedHandler);
    request = { ...mergeDefaults(handler, given as SubmitOptions), handler: name, payload };
  }
  requireTrimmedNames(request);
  const spec = buildSpec(request, Date.now());
  if (signal !== undefined) requireSignallable(spec, parseUniqueThen(request.unique));
  const { id, ...task } = toFields(request);
  const fields = { ...task, signal: signal && toSignalFields(signal) };
  const [built] = await submitTraced({ queues: [spec.queue] }, async (trace) => [
    { taskId: id, request: toRequest({ ...fields, ...trace }, 'invalid_task') },
  ]);
  return { id, request: built?.request as string };
}

/**
 * Returns the row that sends a signal once its transaction has committed. The task may be that of an earlier row.
 *
 * @example
 * await tx.insert(reeveOutbox).values(await signalRow(order.taskId, 'approve', { by: 'ann' }));
 */
export async function signalRow(
  taskId: string,
  name: string,
  payload?: unknown,
  options: SignalRowOptions = {},
): Promise<OutboxRow> {
  requireKnownOptions(options, { of: 'signalRow()', known: ['id', 'wait', 'by'] });
  const { id, wait, by } = options;
  for (const [option, value] of Object.entries({ id, wait, by })) requireText(value, option);
  const signal = { ...toSignalFields({ name, payload }), id, wait, by };
  // JSON would drop a nested function silently.
  if (typeof payload === 'function' || typeof payload === 'symbol') toJson(signal, 'invalid_argument');
  return { id: newTaskId(), request: toRequest({ task: taskIdOf(taskId), signal }, 'invalid_argument') };
}

function toRequest(fields: object, code: 'invalid_task' | 'invalid_argument'): string {
  const json = toJson({ v: OUTBOX_ROW_VERSION, ...fields }, code);
  if (isNestedDeeper(json, NESTING_MAX))
    throw new ReeveError({ code }, `The payload is nested more than ${NESTING_MAX} levels deep.`);
  const request = escapeToAscii(json);
  if (request.length <= VALUE_BYTES_MAX) return request;
  const advice = 'Store the data elsewhere and pass its address.';
  throw new ReeveError({ code, advice }, `The row has ${request.length} bytes; the limit is ${VALUE_BYTES_MAX}.`);
}

/** Writes everything but printable ASCII as the escapes of JSON. */
export function escapeToAscii(text: string): string {
  return text.replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
