import { openAt } from '@reeve/access';
import { copyArgument, type Logger, silent } from '@reeve/base';
import { APPLICATION_VALUES } from '@reeve/base/values';
import { type AuthInfo, type ClientTls, connect as openSession } from '@reeve/client';
import { Tasks } from '@reeve/operations/changes/tasks';
import { listDecoded } from '@reeve/operations/history/list-archived';
import { Breakers } from '@reeve/operations/limits/breakers';
import { Keys } from '@reeve/operations/limits/key-limits';
import { Queues } from '@reeve/operations/limits/queues';
import { Rates } from '@reeve/operations/limits/rates';
import { TenantWeights } from '@reeve/operations/limits/weights';
import { Namespaces } from '@reeve/operations/namespaces/namespaces';
import { buildOverview } from '@reeve/operations/query/build-overview';
import type { Overview } from '@reeve/operations/query/overview';
import { surveyCluster } from '@reeve/operations/query/overview-reader';
import { listReleases, type ReleaseSummary } from '@reeve/operations/query/releases';
import type { ListOptions, TaskPage } from '@reeve/operations/query/task-list';
import { Schedules } from '@reeve/operations/schedules/schedules';
import { Subscriptions } from '@reeve/operations/subscriptions';
import { Webhooks } from '@reeve/operations/webhooks/webhooks';
import { Workflows } from '@reeve/operations/workflows';
import { closeAudit, enableAudit } from '@reeve/sdk-core/audit/audited';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import { resolveSecurity } from '@reeve/sdk-core/connection/connection-security';
import { recordTarget, resolveNamespace, resolveTarget } from '@reeve/sdk-core/connection/connection-target';
import { ReconnectingClient } from '@reeve/sdk-core/connection/reconnecting-client';
import { keepSession, type ReeveSession, runIn } from '@reeve/sdk-core/connection/session-access';
import { shareSession } from '@reeve/sdk-core/connection/shared-sessions';
import type { EncryptionOptions } from '@reeve/sdk-core/encryption/keyring';
import { openKeyring } from '@reeve/sdk-core/encryption/node-cipher';
import { ConnectionEmitter } from '@reeve/sdk-core/events/connection-emitter';
import type { EmitOptions, Emitted, EventDefinition } from '@reeve/sdk-core/events/event';
import { currentTask } from '@reeve/sdk-core/handlers/current-task';
import type { NamedHandler } from '@reeve/sdk-core/handlers/handler';
import type { HandlerInput, HandlerReference, HandlerResult } from '@reeve/sdk-core/handlers/handler-reference';
import type { OmittedPayload } from '@reeve/sdk-core/handlers/payload-types';
import { HistoryClient } from '@reeve/sdk-core/history/history-client';
import { isNextServer } from '@reeve/sdk-core/nextjs/next-server';
import { mergeDefaults } from '@reeve/sdk-core/options/handler-defaults';
import { requireKnownOptions, takeOptions } from '@reeve/sdk-core/options/known-options';
import type { HostResults } from '@reeve/sdk-core/options/submit-options';
import { FinalStatuses } from '@reeve/sdk-core/results/final-statuses';
import { type FindQuery, findTask } from '@reeve/sdk-core/results/find-task';
import { type HandleContext, SubmittedTask } from '@reeve/sdk-core/results/submitted-task';
import { FILTER_FIELDS, toIndexFilter } from '@reeve/sdk-core/results/task-filter';
import type { ShareableTaskHandle, TaskHandle } from '@reeve/sdk-core/results/task-handle';
import {
  isSubmitSignal,
  mapRequests,
  requireMilliseconds,
  requireOptions,
  takeSignal,
} from '@reeve/sdk-core/submit/argument-checks';
import { checkedName, requireDurable, requireName } from '@reeve/sdk-core/submit/handler-name';
import {
  requireMiddleware,
  type SubmitMiddleware,
  submitManyThrough,
  submitThrough,
} from '@reeve/sdk-core/submit/middleware';
import {
  checkTasks,
  type Intake,
  resolveBatchMax,
  type SubmitManyOptions,
  submitInBatches,
} from '@reeve/sdk-core/submit/submit-many';
import { Submitter } from '@reeve/sdk-core/submit/submitter';
import { takeRequest } from '@reeve/sdk-core/submit/take-request';
import { taskIdOf } from '@reeve/sdk-core/submit/task-id';
import type {
  SubmitArgument,
  SubmitCommandOptions,
  SubmitHandlerOptions,
  TaskRequest,
} from '@reeve/sdk-core/submit/task-request';
import { decodeReport, encodeSignalPayload } from '@reeve/sdk-core/values/stored-forms';
import { type MasterSummary, MembershipReader, type WorkerSummary } from '@reeve/sdk-core/waiting/membership-reader';
import { ChangeFeed, type WatchOptions } from '@reeve/sdk-core/watch/change-feed';
import type { PublishedChange, TaskChange } from '@reeve/sdk-core/watch/task-changes';
import { NamespaceStore, toWriteLimit } from '@reeve/task-store';
import { Layout, NAMESPACE_DEFAULT, namespaceAt } from '@reeve/tasks';

export { withoutAudit } from '@reeve/sdk-core/audit/audited';
export { withStoredForms } from '@reeve/sdk-core/connection/session-access';

/** Options for `connect`. */
export interface ConnectOptions {
  /**
   * The coordinators, or any ZooKeeper-compatible service: `host:port[,host:port…][/chroot]`. Defaults to
   * `REEVE_CONNECT`, then 127.0.0.1:2181.
   */
  readonly connect?: string | undefined;
  /** The root znode of the cluster. Defaults to `REEVE_ROOT`, then `/reeve`. */
  readonly root?: string | undefined;
  /** The namespace to use. Defaults to `REEVE_NAMESPACE`, then `default`. */
  readonly namespace?: string | undefined;
  /** Milliseconds until `connect` rejects with `unreachable`; also the requested session timeout. Defaults to 5000. */
  readonly connectTimeoutMs?: number | undefined;
  /** The default timeout of operations in milliseconds. Defaults to 30000. */
  readonly timeoutMs?: number | undefined;
  /** Credentials for the coordinator. Defaults to `REEVE_AUTH`. */
  readonly auth?: readonly AuthInfo[] | undefined;
  /** Connects to the coordinators' secure port with TLS. Defaults to the `REEVE_TLS*` variables, then no TLS. */
  readonly tls?: ClientTls | undefined;
  /** Receives the client's log messages. By default nothing is logged. */
  readonly logger?: Logger | undefined;
  /** Wraps every task and workflow that this connection submits. The first function is the outermost. */
  readonly middleware?: readonly SubmitMiddleware[] | undefined;
  /** The keys that encrypt and decrypt tasks. Default: `REEVE_ENCRYPTION_KEY_FILE` and `REEVE_ENCRYPTION_KEY_ID`. */
  readonly encryption?: EncryptionOptions | undefined;
}

const CONNECT_OPTIONS = Object.keys({
  connect: true,
  root: true,
  namespace: true,
  connectTimeoutMs: true,
  timeoutMs: true,
  auth: true,
  tls: true,
  logger: true,
  middleware: true,
  encryption: true,
} satisfies Record<keyof ConnectOptions, true>);

/** A connection to Reeve for submitting, tracking and querying tasks. Create it with `connect`. */
export class Reeve {
  readonly #submitter: Submitter;
  readonly #emitter: ConnectionEmitter;
  readonly #session: ReeveSession;
  readonly #handles: HandleContext;
  readonly #middleware: readonly SubmitMiddleware[];
  /** Lists, counts and changes tasks by filter. */
  readonly tasks: Tasks;
  /** Counts, pauses and limits queues. */
  readonly queues: Queues;
  /** Manages cron and interval schedules. */
  readonly schedules: Schedules;
  /** Lists and removes the subscriptions of handlers to events. */
  readonly subscriptions: Subscriptions;
  /** Manages the rate limits of queues, handlers and keys. */
  readonly rates: Rates;
  /** Manages the circuit breakers of handlers and keys. */
  readonly breakers: Breakers;
  /** Manages the concurrency limits of keys. */
  readonly keys: Keys;
  /** Submits and inspects workflows: tasks with dependencies between them. */
  readonly workflows: Workflows;
  /** Manages the weights of tenants for fair scheduling. */
  readonly weights: TenantWeights;
  /** Manages all namespaces, regardless of the one that this connection uses. */
  readonly namespaces: Namespaces;
  /** Provides the signing secrets of webhooks. */
  readonly webhooks: Webhooks;

  constructor(
    connection: ReconnectingClient,
    layout: Layout,
    ownTask: string | undefined,
    middleware: readonly SubmitMiddleware[] = [],
  ) {
    const history = new HistoryClient(connection, layout);
    const session = { connection, layout, history };
    const caller = () => currentTask(ownTask);
    keepSession(this, session);
    enableAudit(connection);
    this.#session = session;
    this.#middleware = middleware;
    this.#submitter = new Submitter(connection, layout, caller);
    this.#emitter = new ConnectionEmitter({ connection, layout, middleware, caller, toHandle: (id) => this.task(id) });
    this.tasks = new Tasks(session);
    this.queues = new Queues(session);
    this.schedules = new Schedules(session);
    this.subscriptions = new Subscriptions(session);
    this.rates = new Rates(session);
    this.breakers = new Breakers(session);
    this.keys = new Keys(session);
    this.workflows = new Workflows(session, this);
    this.weights = new TenantWeights(session);
    this.namespaces = new Namespaces(session);
    this.webhooks = new Webhooks(session);
    this.#handles = {
      connection,
      layout,
      finalStatuses: new FinalStatuses(connection, layout, history),
      archive: { history, submitter: this.#submitter },
      caller,
    };
    this.#submitter.onLoneWrite((taskId) => this.#handles.finalStatuses.anticipate(taskId));
  }

  /**
   * Enqueues a task. Pass the handler itself to have the payload validated and both payload and result typed, or pass
   * its name. Once the promise resolves, the task is stored durably.
   *
   * @example
   * const task = await reeve.submit(resize, { file: 'a.png', width: 200 });
   * const { bytes } = await task.result();
   */
  submit<Input, Payload, Result>(
    handler: NamedHandler<Input, Payload, Result>,
    payload: Input,
    options: SubmitArgument & { readonly shards: number },
  ): Promise<ShareableTaskHandle<readonly Result[]>>;
  submit<Input, Payload, Result>(
    handler: NamedHandler<Input, Payload, Result>,
    payload: Input,
    options: SubmitArgument & { readonly eachHost: true },
  ): Promise<ShareableTaskHandle<HostResults<Result>>>;
  submit<Input, Payload, Result>(
    handler: NamedHandler<Input, Payload, Result>,
    payload: Input,
    options?: SubmitArgument,
  ): Promise<ShareableTaskHandle<Result>>;
  submit<Input, Payload, Result>(
    handler: NamedHandler<Input, Payload, Result>,
    ...payload: OmittedPayload<Input>
  ): Promise<ShareableTaskHandle<Result>>;
  // Without a type argument, `Handler` is `never`, so no name matches these four overloads.
  submit<Handler extends HandlerReference = never>(
    handler: Handler['name'],
    payload: HandlerInput<Handler>,
    options: SubmitArgument & { readonly shards: number },
  ): Promise<ShareableTaskHandle<readonly HandlerResult<Handler>[]>>;
  submit<Handler extends HandlerReference = never>(
    handler: Handler['name'],
    payload: HandlerInput<Handler>,
    options: SubmitArgument & { readonly eachHost: true },
  ): Promise<ShareableTaskHandle<HostResults<HandlerResult<Handler>>>>;
  /**
   * Enqueues a task by name, with the types of a handler whose code is not imported. As with any name, the payload is
   * validated only by the worker, and the handler's default queue does not apply.
   *
   * @example
   * const task = await reeve.submit<typeof resize>('resize', { file: 'a.png', width: 200 }, { queue: 'images' });
   */
  submit<Handler extends HandlerReference = never>(
    handler: Handler['name'],
    payload: HandlerInput<Handler>,
    options?: SubmitArgument,
  ): Promise<ShareableTaskHandle<HandlerResult<Handler>>>;
  submit<Handler extends HandlerReference = never>(
    handler: Handler['name'],
    ...payload: OmittedPayload<HandlerInput<Handler>>
  ): Promise<ShareableTaskHandle<HandlerResult<Handler>>>;
  submit(handler: string, payload?: unknown, options?: SubmitArgument): Promise<ShareableTaskHandle>;
  async submit(
    handler: string | NamedHandler<unknown, unknown, unknown>,
    payload: unknown = null,
    { signal, ...given }: SubmitArgument = {},
  ): Promise<ShareableTaskHandle> {
    // Middleware expects a string.
    if (Number.isSafeInteger(given.fairnessKey)) given.fairnessKey = `${given.fairnessKey}`;
    const options = given as SubmitHandlerOptions;
    const sent = this.#takeSignal(signal);
    if (typeof handler === 'string') return this.#submitOne(this.#take({ ...options, handler, payload }), sent);
    const request = this.#take({ ...mergeDefaults(handler, options), handler: requireName(handler), payload });
    await checkedName(handler, payload);
    if (isSubmitSignal(sent)) requireDurable(handler);
    return this.#submitOne(request, sent);
  }

  /**
   * Creates one task for each subscriber of an event, all or none. Repeating an `id` creates nothing. Rejects with
   * `event_unknown` if no handler has ever subscribed. In a handler, use `context.emit()`.
   *
   * @example
   * await reeve.emit(signedUp, { email }, { id: `user-${user.id}` });
   */
  emit<Input>(
    event: EventDefinition<Input, unknown>,
    payload: NoInfer<Input>,
    options?: EmitOptions & CallOptions,
  ): Promise<Emitted>;
  emit<Input>(event: EventDefinition<Input, unknown>, ...payload: OmittedPayload<NoInfer<Input>>): Promise<Emitted>;
  emit(event: string, payload?: unknown, options?: EmitOptions & CallOptions): Promise<Emitted>;
  emit(event: string | EventDefinition, payload?: unknown, options?: EmitOptions & CallOptions): Promise<Emitted> {
    return this.#emitter.emit(event, payload, options);
  }

  /** Enqueues a task that runs a command. It uses no shell unless `options.shell` is set. */
  async submitCommand(argv: readonly string[], { signal, ...options }: SubmitCommandOptions = {}): Promise<TaskHandle> {
    return this.#submitOne(this.#take({ ...options, argv }), signal);
  }

  /**
   * Enqueues any number of tasks in pipelined batches, with bounded memory. Yields the handles of each acknowledged
   * batch in order. Nothing is submitted unless the result is iterated. Each request is read when it is pulled from `requests`.
   *
   * @example
   * for await (const handles of reeve.submitMany(requests)) bar.increment(handles.length);
   */
  submitMany(
    requests: Iterable<TaskRequest> | AsyncIterable<TaskRequest>,
    options?: SubmitManyOptions,
  ): AsyncGenerator<readonly TaskHandle[]> {
    return this.#submitMany(requests, takeOptions(options, 'submitMany()', ['batchMax', 'by']));
  }

  async *#submitMany(
    requests: Iterable<TaskRequest> | AsyncIterable<TaskRequest>,
    options: SubmitManyOptions,
  ): AsyncGenerator<readonly TaskHandle[]> {
    const sendAll = (some: typeof requests) =>
      this.#sendMany(some, options, { take: (request) => this.#encode(request) });
    yield* this.#middleware.length === 0
      ? sendAll(requests)
      : submitManyThrough(this.#middleware, requests, { batchMax: resolveBatchMax(options), sendAll });
  }

  /** Like `submitMany`, but resolves with all handles in order. If a request of an array is invalid, it submits none. */
  async submitAll(requests: Iterable<TaskRequest>, given?: SubmitManyOptions): Promise<readonly TaskHandle[]> {
    const options = takeOptions(given, 'submitAll()', ['batchMax', 'by']);
    const isCollection = Array.isArray(requests) || requests instanceof Set;
    const copy = isCollection ? mapRequests(requests, (request) => this.#take(request)) : undefined;
    // A middleware may yet complete a request.
    const batches =
      copy !== undefined && this.#middleware.length === 0
        ? this.#sendMany(copy, options, {
            take: (taken) => taken,
            checked: copy.length > 1 ? await checkTasks(copy) : [],
          })
        : this.#submitMany(copy ?? requests, options);
    const handles: TaskHandle[] = [];
    for await (const some of batches) handles.push(...some);
    return handles;
  }

  /**
   * Returns a handle for a task id, without checking that the task exists. Throws `invalid_task` for a malformed id.
   */
  task(taskId: string): ShareableTaskHandle {
    return new SubmittedTask(taskIdOf(taskId), this.#handles);
  }

  /**
   * Returns the task that last took a deduplication key, even if it has finished. Resolves to `undefined` if the
   * coordinators hold no such task.
   *
   * @example
   * const order = await reeve.find({ handler: 'fulfil', unique: 'order-4711' });
   * await order?.sendSignal('approve');
   */
  async find(query: FindQuery, options?: CallOptions): Promise<ShareableTaskHandle | undefined> {
    const taskId = await findTask(this.#session, query, takeOptions(options, 'find()'));
    return taskId && this.task(taskId);
  }

  /** Returns one page of tasks, newest first, including archived ones. Only the last page has no `next`. */
  async list(options: ListOptions & CallOptions = {}): Promise<TaskPage> {
    requireKnownOptions(options, { of: 'list()', known: [...FILTER_FIELDS, 'limit', 'before', 'signal', 'timeoutMs'] });
    const { signal, timeoutMs, limit, before, ...filter } = options;
    return listDecoded(this.#session, { filter: toIndexFilter(filter), limit, before }, { signal, timeoutMs });
  }

  /** Also reports published states: the current ones of `taskIds`, and then each new one that it sees. */
  watch(options: WatchOptions & { readonly published: boolean }): AsyncGenerator<TaskChange | PublishedChange>;
  /** Streams the state changes of all tasks or of `taskIds`, until `signal` is aborted. */
  watch(options?: WatchOptions): AsyncGenerator<TaskChange>;
  watch(options: WatchOptions = {}): AsyncGenerator<TaskChange | PublishedChange> {
    requireKnownOptions(options, { of: 'watch()', known: ['taskIds', 'progress', 'published', 'signal'] });
    const { connection, layout } = this.#session;
    return this.#decodeChanges(new ChangeFeed(connection, layout, { ...options }).read());
  }

  async *#decodeChanges<Change extends object>(changes: AsyncGenerator<Change>): AsyncGenerator<Change> {
    for await (const change of changes) yield decodeReport(this.#session.connection.codec, change);
  }

  /** Lists the connected workers. */
  async workers(given?: CallOptions): Promise<readonly WorkerSummary[]> {
    const options = takeOptions(given, 'workers()');
    return runIn(this.#session, (...target) => new MembershipReader(...target).workers(), options);
  }

  /** Lists the releases that have workers or pinned tasks, and whether each is still needed. */
  async releases(given?: CallOptions): Promise<readonly ReleaseSummary[]> {
    return listReleases(this.#session, takeOptions(given, 'releases()'));
  }

  /** Lists the primary and standby masters. */
  async masters(given?: CallOptions): Promise<readonly MasterSummary[]> {
    const options = takeOptions(given, 'masters()');
    return runIn(this.#session, (...target) => new MembershipReader(...target).masters(), options);
  }

  /** Returns the cluster status: the primary, workers, task counts, and why tasks are waiting. */
  async status(given?: CallOptions): Promise<Overview> {
    const options = takeOptions(given, 'status()');
    const { connection, layout } = this.#session;
    const { cluster, survey } = await connection.run(
      (client, request) => surveyCluster(client, { layout, request }),
      options,
    );
    return buildOverview(cluster, survey, Date.now());
  }

  /** Closes the connection. Pending operations reject with `closed`. Idempotent. */
  close(): Promise<void> {
    const close = () => this.#session.connection.close();
    return closeAudit(this.#session.connection)?.then(close) ?? close();
  }

  /** Calls `close()` at the end of an `await using` scope. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** A middleware reads the payload, so it gets a copy instead of the stored form. */
  #take(request: TaskRequest): TaskRequest {
    return this.#middleware.length === 0 ? this.#encode(request) : copyArgument(request);
  }

  #encode(request: TaskRequest): TaskRequest {
    return takeRequest(request, this.#session.connection.codec);
  }

  #takeSignal(signal: SubmitArgument['signal']): SubmitArgument['signal'] {
    if (!isSubmitSignal(signal)) return signal;
    return takeSignal({ ...signal, payload: encodeSignalPayload(this.#session.connection.codec, signal.payload) });
  }

  async #submitOne(request: TaskRequest, signal: SubmitArgument['signal']): Promise<ShareableTaskHandle> {
    const submitter = this.#submitter;
    const send = async (task: TaskRequest) =>
      SubmittedTask.ofSubmit(
        await (isSubmitSignal(signal) ? submitter.submitWithSignal(task, signal) : submitter.submit(task, { signal })),
        this.#handles,
      );
    if (this.#middleware.length === 0) return send(request);
    return submitThrough(this.#middleware, request, (task) => send(this.#encode(task)));
  }

  async *#sendMany(
    requests: Iterable<TaskRequest> | AsyncIterable<TaskRequest>,
    options: SubmitManyOptions,
    intake: Omit<Intake, 'submitter'>,
  ): AsyncGenerator<readonly TaskHandle[]> {
    for await (const placed of submitInBatches(requests, options, { ...intake, submitter: this.#submitter })) {
      yield placed.map(({ taskId, how }) => new SubmittedTask(taskId, this.#handles, how));
    }
  }
}

const CONNECT_TIMEOUT_MS = 5_000;
const TIMEOUT_MS = 30_000;

const FIRST_CONNECT = Symbol.for('reeve.next.connect');

/**
 * Connects to Reeve. By default it reads the same environment variables for the address and namespace as the CLI.
 * Rejects with `unreachable` if no coordinator responds in time, or with `namespace_unknown`. In Next.js, all
 * connections with equal settings share one session, so call it wherever you need it.
 *
 * @example
 * const reeve = await connect({ connect: '127.0.0.1:2181' });
 */
export async function connect(options: ConnectOptions = {}): Promise<Reeve> {
  if (!isNextServer()) return openReeve(options);
  // Next.js evaluates several copies of this package, and more with each hot reload. Only the first has the sessions.
  const globals = globalThis as { [FIRST_CONNECT]?: typeof openReeve };
  globals[FIRST_CONNECT] ??= openReeve;
  return globals[FIRST_CONNECT](options);
}

async function openReeve(options: ConnectOptions): Promise<Reeve> {
  requireOptions(options, "Example: connect({ connect: '127.0.0.1:2181' }).");
  requireKnownOptions(options, { of: 'connect()', known: CONNECT_OPTIONS });
  requireMiddleware(options.middleware ?? []);
  const middleware = [...(options.middleware ?? [])];
  const target = resolveTarget(options);
  const { connect: servers, root } = target;
  const sessionTimeoutMs = options.connectTimeoutMs ?? CONNECT_TIMEOUT_MS;
  const { logger = silent, timeoutMs = TIMEOUT_MS } = options;
  requireMilliseconds(timeoutMs, 'timeoutMs');
  const { auth, tls } = resolveSecurity(options);
  const secure = tls === undefined ? {} : { tls };
  const layout = new Layout(root);
  const settings = { servers, sessionTimeoutMs, auth, ...secure };
  const writeLimit = toWriteLimit(layout.root);
  const open = () => openAt(layout.root, (aclOf) => openSession({ ...settings, logger, aclOf, writeLimit }));
  const connection = new ReconnectingClient({
    ...(isNextServer() ? shareSession({ ...settings, root }, open) : { open }),
    connect: servers,
    root: layout.root,
    tls,
    keyring: openKeyring(options.encryption),
    timeoutMs,
  });
  connection.decrypts = true;
  connection.codec = APPLICATION_VALUES;
  const namespace = resolveNamespace(options);
  await connection.open();
  await requireNamespace(connection, layout, namespace);
  return recordTarget(new Reeve(connection, layout, process.env.REEVE_TASK_ID, middleware), target);
}

/** Fails on connect for a mistyped namespace, instead of accepting tasks that never run. */
async function requireNamespace(connection: ReconnectingClient, layout: Layout, namespace: string): Promise<void> {
  const place = namespaceAt(layout.root);
  if (namespace === NAMESPACE_DEFAULT || place === undefined) return;
  try {
    await connection.run((client, request) => new NamespaceStore(client, place.root, request).existing(namespace));
  } catch (error) {
    await connection.close();
    throw error;
  }
}
