import { copyArgument, isNestedDeeper, NESTING_MAX } from '@reeve/base';
import { APPLICATION_VALUES } from '@reeve/base/values';
import { OUTBOX_ROW_VERSION, type TaskId, VALUE_BYTES_MAX } from '@reeve/tasks';
import { type EncryptionOptions, type Keyring, requireKeyId } from '../encryption/keyring.ts';
import { encryptRequest } from '../encryption/requests.ts';
import { encryptSignal } from '../encryption/signals.ts';
import { openWebKeyring } from '../encryption/web-cipher.ts';
import { encodeEmit, takeEmit } from '../events/emit-request.ts';
import type { EmitOptions, EventDefinition } from '../events/event.ts';
import type { HandlerInput, HandlerReference } from '../handlers/handler-reference.ts';
import type { OmittedPayload } from '../handlers/payload-types.ts';
import { toFields, toSignalFields } from '../http/submit-tasks.ts';
import { toJson } from '../http/task-writes.ts';
import { mergeDefaults } from '../options/handler-defaults.ts';
import { requireKnownOptions } from '../options/known-options.ts';
import type { SubmitOptions } from '../options/submit-options.ts';
import { ReeveError } from '../reeve-error.ts';
import { invalidArgument, isSubmitSignal, requireText } from '../submit/argument-checks.ts';
import { type AnyNamedHandler, checkedName, requireDurable } from '../submit/handler-name.ts';
import { requireTrimmedNames } from '../submit/request-names.ts';
import { newTaskId, taskIdOf } from '../submit/task-id.ts';
import type { SubmitSignal } from '../submit/task-request.ts';
import { buildSpec, type HandlerRequest, type SubmitArgument } from '../submit/task-request.ts';
import { emitTraced, submitTraced } from '../submit/tracing.ts';
import { parseUniqueThen, requireSignallable } from '../submit/unique-options.ts';

/** The values of the two columns that an application inserts into its outbox table. */
export type OutboxRow<Id extends string = string> = {
  /** From `outboxRow()`, the id of the task. That of a signal or an event names only the row, and has no result to wait for. */
  readonly id: Id;
  /** JSON in ASCII, which no character set of a connection can change. */
  readonly request: string;
};

/** The options of `reeve.submit()`, without an `AbortSignal`. */
export interface RowOptions extends Omit<SubmitArgument, 'signal'> {
  /** With `unique`, sends this signal to the durable task that holds the key, or else to the new task. */
  readonly signal?: SubmitSignal | undefined;
  /** The keys that encrypt the row, so that neither the table nor the relay sees its payload. */
  readonly encryption?: EncryptionOptions | undefined;
}

/** Options for `signalRow`. */
export interface SignalRowOptions {
  /** A task receives only the first of several signals with the same name and id. Default: the id of the row. */
  readonly id?: string | undefined;
  /** The name of the one wait that the signal answers. */
  readonly wait?: string | undefined;
  /** The sender, for the audit log. */
  readonly by?: string | undefined;
  /** The keys that encrypt the payload. */
  readonly encryption?: EncryptionOptions | undefined;
  /** The key of the payload, which should be that of the task. Default: `encryption.keyId`. */
  readonly encryptionKeyId?: string | undefined;
}

/** Options for `eventRow`. */
export interface EventRowOptions extends EmitOptions {
  /** The keys that encrypt the payload, so that neither the table nor the relay sees it. */
  readonly encryption?: EncryptionOptions | undefined;
}

/** The keyring of each `encryption` option, which caches its keys. Without the option, that of the environment. */
const keyrings = new WeakMap<object, Keyring | undefined>();
const FROM_ENVIRONMENT = {};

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
): Promise<OutboxRow<TaskId>>;
/** Returns the row of a task that needs no payload. */
export function outboxRow<Handler extends HandlerReference>(
  handler: Handler | string,
  ...payload: OmittedPayload<HandlerInput<Handler>>
): Promise<OutboxRow<TaskId>>;
export async function outboxRow(
  handler: string | HandlerReference,
  value: unknown = null,
  options: RowOptions = {},
): Promise<OutboxRow<TaskId>> {
  const { encryption, ...own } = options;
  const keyring = findKeyring(encryption);
  const [payload, { signal, ...given }] = copyArgument([value, own] as const);
  if (signal !== undefined && !isSubmitSignal(signal))
    throw invalidArgument('`signal` must be a signal to send, such as { name: "approve" }.');
  let request = { ...(given as SubmitOptions), handler: handler as string, payload };
  if (typeof handler !== 'string') {
    const name = await checkedName(handler as AnyNamedHandler, payload);
    if (signal !== undefined) requireDurable(handler as AnyNamedHandler);
    request = { ...mergeDefaults(handler, given as SubmitOptions), handler: name, payload };
  }
  requireTrimmedNames(request);
  const { id, ...task } = toFields(request);
  const spec = buildSpec({ ...request, payload: Reflect.get(task, 'payload') }, Date.now());
  if (signal !== undefined) requireSignallable(spec, parseUniqueThen(request.unique));
  const fields = { ...task, signal: signal && toSignalFields(signal) };
  const [built] = await submitTraced({ queues: [spec.queue] }, async (trace) => [
    { taskId: id, request: toRequest({ ...fields, ...trace }, 'invalid_task') },
  ]);
  const key = { keyring, keyId: request.encryptionKeyId, scope: request.id === undefined ? undefined : id };
  return { id, request: requireFit(await encryptRequest(built?.request as string, key), 'invalid_task') };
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
  requireKnownOptions(options, { of: 'signalRow()', known: ['id', 'wait', 'by', 'encryption', 'encryptionKeyId'] });
  const keyring = findKeyring(options.encryption);
  const { id, wait, by, encryptionKeyId: keyId = keyring?.defaultKeyId } = options;
  if (keyId !== undefined) requireKeyId(keyId, '`encryptionKeyId`');
  for (const [option, value] of Object.entries({ id, wait, by })) requireText(value, option);
  const signal = { ...toSignalFields({ name, payload }), id, wait, by };
  const json = toRequest({ task: taskIdOf(taskId), signal }, 'invalid_argument');
  if (keyId === undefined) return { id: newTaskId(), request: requireFit(json, 'invalid_argument') };
  const row = JSON.parse(json) as { readonly signal: { payload?: unknown } };
  row.signal.payload = await encryptSignal(keyring, keyId, row.signal.payload);
  return { id: newTaskId(), request: requireFit(JSON.stringify(row), 'invalid_argument') };
}

/**
 * Returns the row that emits an event once its transaction has committed. Its `id` is not that of a task, because each
 * subscriber gets a task of its own. Rejects with `invalid_task`.
 *
 * @example
 * await tx.insert(reeveOutbox).values(await eventRow(signedUp, { email }));
 */
export function eventRow<Input>(
  event: EventDefinition<Input, unknown>,
  payload: NoInfer<Input>,
  options?: EventRowOptions,
): Promise<OutboxRow>;
export function eventRow(event: string, payload?: unknown, options?: EventRowOptions): Promise<OutboxRow>;
export async function eventRow(
  event: string | EventDefinition,
  payload?: unknown,
  { encryption, ...options }: EventRowOptions = {},
): Promise<OutboxRow> {
  const keyring = findKeyring(encryption);
  const request = encodeEmit(APPLICATION_VALUES, await takeEmit(event, payload, options));
  const { id: _, idFor: __, ...ofTasks } = options;
  buildSpec({ ...ofTasks, handler: request.event } as HandlerRequest, Date.now());
  const json = await emitTraced(async (trace) => toRequest({ ...request, ...trace }, 'invalid_task'));
  const key = { keyring, keyId: request.encryptionKeyId, scope: undefined };
  return { id: newTaskId(), request: requireFit(await encryptRequest(json, key), 'invalid_task') };
}

function findKeyring(encryption: EncryptionOptions | undefined): Keyring | undefined {
  const owner = encryption ?? FROM_ENVIRONMENT;
  if (!keyrings.has(owner)) keyrings.set(owner, openWebKeyring(encryption));
  return keyrings.get(owner);
}

function toRequest(fields: object, code: 'invalid_task' | 'invalid_argument'): string {
  const json = toJson({ v: OUTBOX_ROW_VERSION, ...fields }, code);
  if (isNestedDeeper(json, NESTING_MAX))
    throw new ReeveError({ code }, `The payload is nested more than ${NESTING_MAX} levels deep.`);
  return json;
}

/** Returns the text of the column. */
function requireFit(json: string, code: 'invalid_task' | 'invalid_argument'): string {
  const request = escapeToAscii(json);
  if (request.length <= VALUE_BYTES_MAX) return request;
  const advice = 'Store the data elsewhere and pass its address.';
  throw new ReeveError({ code, advice }, `The row has ${request.length} bytes; the limit is ${VALUE_BYTES_MAX}.`);
}

/** Writes everything but printable ASCII as the escapes of JSON. */
export function escapeToAscii(text: string): string {
  return text.replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
