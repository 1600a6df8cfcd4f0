import { copyArgument, ignoreCodes } from '@reeve/base';
import type { TaskId } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { EncryptionOptions } from '../encryption/keyring.ts';
import { openWebKeyring } from '../encryption/web-cipher.ts';
import type { Emit, EmitOptions, EventDefinition } from '../events/event.ts';
import type { HandlerInput, HandlerReference, HandlerResult } from '../handlers/handler-reference.ts';
import type { OmittedPayload } from '../handlers/payload-types.ts';
import { mergeDefaults } from '../options/handler-defaults.ts';
import { requireKnownOptions, takeOptions } from '../options/known-options.ts';
import type { HostResults, SubmitOptions } from '../options/submit-options.ts';
import type { FindQuery } from '../results/find-task.ts';
import { invalidArgument, isSubmitSignal, requireMilliseconds, requireOptions } from '../submit/argument-checks.ts';
import { type AnyNamedHandler, checkedName, requireDurable, requireName } from '../submit/handler-name.ts';
import type { SubmitManyOptions } from '../submit/submit-many.ts';
import { taskIdOf } from '../submit/task-id.ts';
import type { SubmitArgument, TaskRequest } from '../submit/task-request.ts';
import { type HttpOptions, parseConsoles, toHeaders, unquote, withBearer } from './console-target.ts';
import { HttpTask, type HttpTaskHandle } from './http-task.ts';
import { postEmit, submitAll, submitOne } from './submit-tasks.ts';
import { Transport } from './transport.ts';

/** Options for the `connect` of `reeve/http`. */
export interface HttpConnectOptions extends HttpOptions {
  /** The address of a console, or those of several. One may end in `#key=API_KEY`. Defaults to `REEVE_CONSOLE`. */
  readonly console?: string | readonly string[] | undefined;
  /** An API key from `reeve token create`. Never send it to a browser. */
  readonly apiKey?: string | undefined;
  /** The keys that encrypt and decrypt tasks in this process, so that the console needs none. */
  readonly encryption?: EncryptionOptions | undefined;
}

/** A client of the HTTP API. It holds no connection, so there is nothing to close. */
export interface HttpReeve {
  /**
   * Enqueues a task. Pass the handler itself to have its defaults applied and the payload validated, or pass its name. Once
   * the promise resolves, the task is stored durably.
   *
   * @example
   * const task = await reeve.submit<typeof chat>('chat', question, { queue: 'agents' });
   */
  submit<Handler extends HandlerReference>(
    handler: Handler | string,
    payload: HandlerInput<Handler>,
    options: SubmitArgument & { readonly shards: number },
  ): Promise<HttpTaskHandle<readonly HandlerResult<Handler>[]>>;
  submit<Handler extends HandlerReference>(
    handler: Handler | string,
    payload: HandlerInput<Handler>,
    options: SubmitArgument & { readonly eachHost: true },
  ): Promise<HttpTaskHandle<HostResults<HandlerResult<Handler>>>>;
  submit<Handler extends HandlerReference>(
    handler: Handler | string,
    payload: HandlerInput<Handler>,
    options?: SubmitArgument,
  ): Promise<HttpTaskHandle<HandlerResult<Handler>>>;
  submit<Handler extends HandlerReference>(
    handler: Handler | string,
    ...payload: OmittedPayload<HandlerInput<Handler>>
  ): Promise<HttpTaskHandle<HandlerResult<Handler>>>;

  /** Enqueues tasks in batches, and resolves with their handles in order. If a request is invalid, it submits none. */
  submitAll(requests: Iterable<TaskRequest>, options?: SubmitManyOptions): Promise<readonly HttpTaskHandle[]>;

  /** Creates one task for each subscriber of an event, all or none. Repeating an `id` creates nothing. */
  readonly emit: Emit<EmitOptions & CallOptions>;

  /** Returns a handle for a task id, without checking that the task exists. Throws `invalid_task` for a malformed id. */
  task<Handler = unknown>(taskId: string): HttpTaskHandle<HandlerResult<Handler>>;

  /** Returns the task that last took a deduplication key, even if it has finished, or `undefined`. */
  find(query: FindQuery, options?: CallOptions): Promise<HttpTaskHandle | undefined>;
}

/**
 * Returns a client of the HTTP API, without sending a request.
 *
 * @throws ReeveError `invalid_argument`
 */
export function connect(options: HttpConnectOptions = {}): HttpReeve {
  const transport = createTransport(options);
  const client = { transport, keyring: openWebKeyring(options.encryption) };
  const submit = async (handler: string | AnyNamedHandler, payload: unknown = null, given: SubmitArgument = {}) => {
    const { signal, ...own } = given as SubmitOptions & Pick<SubmitArgument, 'signal'>;
    const sent = isSubmitSignal(signal) ? copyArgument(signal) : undefined;
    let request = { ...own, handler: handler as string, payload };
    if (typeof handler !== 'string') {
      request = copyArgument({ ...mergeDefaults(handler, own), handler: requireName(handler), payload });
      await checkedName(handler, payload);
      if (sent !== undefined) requireDurable(handler);
    }
    const call = sent === undefined ? { signal: signal as AbortSignal | undefined } : {};
    const placed = await submitOne(client, { request, sent }, call);
    return new HttpTask(client, placed.taskId, placed);
  };
  return {
    submit: submit as unknown as HttpReeve['submit'],
    submitAll: async (requests, given = {}) =>
      (await submitAll(client, requests, given)).map((one) => new HttpTask(client, one.taskId, one)),
    emit: (event: string | EventDefinition, payload?: unknown, given?: EmitOptions & CallOptions) =>
      postEmit(client, { event, payload }, given),
    task: (taskId) => new HttpTask(client, taskIdOf(taskId)),
    find: async (query, given) => {
      const found = await transport
        .call<{ readonly taskId: TaskId }>({ path: `/tasks/find?${toSearch(query)}` }, takeOptions(given, 'find()'))
        .catch(ignoreCodes('task_unknown'));
      return found && new HttpTask(client, found.taskId, {});
    },
  };
}

function createTransport(options: HttpConnectOptions): Transport {
  requireOptions(options, "Call connect({ console: 'https://reeve.example.com', apiKey }).");
  requireKnownOptions(options, {
    of: 'reeve/http',
    known: ['console', 'apiKey', 'timeoutMs', 'fetch', 'headers', 'encryption'],
  });
  const { fetch, timeoutMs } = options;
  requireMilliseconds(timeoutMs ?? 0, 'timeoutMs');
  const { urls, key } = parseConsoles(options.console ?? Reflect.get(globalThis, 'process')?.env?.REEVE_CONSOLE);
  const apiKey = unquote(String(options.apiKey ?? key ?? ''));
  if (!/^[!-~]+$/.test(apiKey)) {
    const advice = 'Create one with "reeve token create", and pass it as `apiKey`, or end the address in #key=API_KEY.';
    throw invalidArgument('The API key is missing or malformed.', { advice });
  }
  const headers = toHeaders(options.headers);
  return new Transport({ urls, fetch, timeoutMs, prepare: async () => withBearer(headers, apiKey) });
}

function toSearch(query: FindQuery): URLSearchParams {
  requireOptions(query, "Call find({ handler: 'fulfil', unique: 'order-4711' }).");
  requireKnownOptions(query, { of: 'the query of find()', known: ['unique', 'handler', 'workflow', 'scope'] });
  const { handler } = query;
  const fields = Object.entries({ ...query, handler: typeof handler === 'string' ? handler : handler?.name });
  return new URLSearchParams(fields.filter((field): field is [string, string] => field[1] !== undefined));
}
