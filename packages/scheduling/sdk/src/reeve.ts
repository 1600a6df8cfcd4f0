import { openAt } from '@reeve/access';
import { type Logger, silent } from '@reeve/base';
import { type AuthInfo, type ClientTls, connect as openSession } from '@reeve/client';
import { NamespaceStore } from '@reeve/task-store';
import { Layout, NAMESPACE_DEFAULT, namespaceAt } from '@reeve/tasks';
import type { CallOptions } from './connection/call.ts';
import { resolveNamespace, resolveTarget } from './connection/connection-target.ts';
import { ReconnectingClient } from './connection/reconnecting-client.ts';
import { keepSession } from './connection/session-access.ts';
import { currentTask } from './handlers/current-task.ts';
import type { NamedHandler } from './handlers/handler.ts';
import { Namespaces } from './namespaces/namespaces.ts';
import { type MasterSummary, MembershipReader, type WorkerSummary } from './query/membership-reader.ts';
import type { Overview } from './query/overview.ts';
import { OverviewReader } from './query/overview-reader.ts';
import { type ListOptions, TaskLister, type TaskPage } from './query/task-list.ts';
import { FinalStatuses } from './results/final-statuses.ts';
import { type HandleContext, SubmittedTask } from './results/submitted-task.ts';
import type { TaskHandle } from './results/task-handle.ts';
import { Schedules } from './schedules/schedules.ts';
import { requireMilliseconds, requireOptions } from './submit/argument-checks.ts';
import { checkedName } from './submit/handler-name.ts';
import { type SubmitManyOptions, Submitter } from './submit/submitter.ts';
import {
  type SubmitCommandOptions,
  type SubmitHandlerOptions,
  type TaskRequest,
  taskIdOf,
} from './submit/task-request.ts';
import type { Placed } from './submit/unique-submitter.ts';
import { ChangeFeed, type WatchOptions } from './watch/change-feed.ts';
import type { TaskChange } from './watch/task-changes.ts';
import { Workflows } from './workflows/workflows.ts';

/** Where Reeve is, and how patient to be. */
export interface ConnectOptions {
  /**
   * Coordinators (or another ZooKeeper-protocol service): `host:port[,host:port…][/chroot]`. Unless given: what the
   * environment says in `REEVE_CONNECT`, else 127.0.0.1:2181.
   */
  readonly connect?: string | undefined;
  /** The znode under which the platform lives. Unless given: what the environment says in `REEVE_ROOT`, else `/reeve`. */
  readonly root?: string | undefined;
  /**
   * The namespace to work in: its tasks, workers and schedules are its own. Unless given: what the environment says in
   * `REEVE_NAMESPACE`, else `default`.
   */
  readonly namespace?: string | undefined;
  /** Milliseconds until `connect` rejects with `unreachable`; also the session time-out that is asked for. 5000. */
  readonly connectTimeoutMs?: number | undefined;
  /** The deadline of an operation that names none, milliseconds; 30000 unless given. */
  readonly timeoutMs?: number | undefined;
  /** Identities to present, where the coordinator asks for them. */
  readonly auth?: readonly AuthInfo[] | undefined;
  /** Connects with TLS, to the secure port of the coordinators; plainly unless given. */
  readonly tls?: ClientTls | undefined;
  /** Where to report what happens below; nowhere unless given. */
  readonly logger?: Logger | undefined;
}

/** A connection to Reeve: submit tasks, follow them, look around. Made by `connect`. */
export class Reeve {
  readonly #link: ReconnectingClient;
  readonly #layout: Layout;
  readonly #submitter: Submitter;
  readonly #handles: HandleContext;
  /** What submits tasks at its times. */
  readonly schedules: Schedules;
  /** What submits tasks one after the other, as each depends on others. */
  readonly workflows: Workflows;
  /** The namespaces of the platform, whichever this connection works in. */
  readonly namespaces: Namespaces;

  constructor(link: ReconnectingClient, layout: Layout, ownTask: string | undefined) {
    keepSession(this, { link, layout });
    this.#link = link;
    this.#layout = layout;
    this.#submitter = new Submitter(link, layout, () => currentTask(ownTask));
    this.schedules = new Schedules(link, layout);
    this.workflows = new Workflows({
      link,
      layout,
      submit: (handler, payload, options) => this.submit(handler, payload, options),
      task: (taskId) => this.task(taskId),
      list: (options) => this.list(options),
    });
    this.namespaces = new Namespaces(link, namespaceAt(layout.root)?.root ?? layout.root);
    this.#handles = {
      link,
      layout,
      finalStatuses: new FinalStatuses(link, layout),
      caller: () => currentTask(ownTask),
    };
  }

  /**
   * Submits a task for a handler, by reference (payload and result are then typed, and the payload is checked here) or
   * by name. Once it resolves, the task will be done whatever crashes.
   *
   * @example
   * const task = await reeve.submit(resize, { file: 'a.png', width: 200 });
   * const { bytes } = await task.result();
   */
  submit<Input, Payload, Result>(
    handler: NamedHandler<Input, Payload, Result>,
    payload: Input,
    options?: SubmitHandlerOptions,
  ): Promise<TaskHandle<Result>>;
  submit(handler: string, payload?: unknown, options?: SubmitHandlerOptions): Promise<TaskHandle>;
  async submit(
    handler: string | NamedHandler<unknown, unknown, unknown>,
    payload: unknown = null,
    { signal, ...options }: SubmitHandlerOptions = {},
  ): Promise<TaskHandle> {
    const name = typeof handler === 'string' ? handler : await checkedName(handler, payload);
    return this.#submitted({ ...options, handler: name, payload }, signal);
  }

  /** Submits a task that runs a command, without a shell unless `options.shell` gives a line for one. */
  submitCommand(argv: readonly string[], { signal, ...options }: SubmitCommandOptions = {}): Promise<TaskHandle> {
    return this.#submitted({ ...options, argv }, signal);
  }

  /**
   * Submits any number of tasks in batches, several at a time; memory stays bounded by the batches under way. Yields the
   * handles of each batch, in order, once it is acknowledged; nothing is submitted unless this is iterated.
   *
   * @example
   * for await (const handles of reeve.submitMany(requests)) bar.increment(handles.length);
   */
  async *submitMany(
    requests: Iterable<TaskRequest> | AsyncIterable<TaskRequest>,
    options: SubmitManyOptions = {},
  ): AsyncGenerator<readonly TaskHandle[]> {
    for await (const placed of this.#submitter.submitMany(requests, options)) {
      yield placed.map((place) => this.#handleOf(place));
    }
  }

  /** Submits all of an array (see `submitMany`) and gives their handles, in order. */
  async submitAll(requests: Iterable<TaskRequest>, options: SubmitManyOptions = {}): Promise<readonly TaskHandle[]> {
    const handles: TaskHandle[] = [];
    for await (const some of this.submitMany(requests, options)) handles.push(...some);
    return handles;
  }

  /** The task of this id, whether it exists or not. Throws `invalid_task` when `taskId` cannot be one. */
  task(taskId: string): TaskHandle {
    return new SubmittedTask(taskIdOf(taskId), this.#handles);
  }

  /** One page of tasks, the newest first. */
  list({ signal, timeoutMs, ...query }: ListOptions & CallOptions = {}): Promise<TaskPage> {
    return this.#link.run((client, request) => new TaskLister(client, this.#layout, request).page(query), {
      signal,
      timeoutMs,
    });
  }

  /** The changes of all tasks, or of some, from now on. Ends with `signal`. */
  watch(options: WatchOptions = {}): AsyncGenerator<TaskChange> {
    return new ChangeFeed(this.#link, this.#layout, options).read();
  }

  /** The workers that live. */
  workers(options?: CallOptions): Promise<readonly WorkerSummary[]> {
    return this.#link.run((client, request) => new MembershipReader(client, this.#layout, request).workers(), options);
  }

  /** The masters that live: the primary, and its backups. */
  masters(options?: CallOptions): Promise<readonly MasterSummary[]> {
    return this.#link.run((client, request) => new MembershipReader(client, this.#layout, request).masters(), options);
  }

  /** Reeve at a glance: who decides, who works, what waits and why. */
  status(options?: CallOptions): Promise<Overview> {
    return this.#link.run((client, request) => new OverviewReader(client, this.#layout, request).read(), options);
  }

  /** Ends the session. Whatever is still waited for rejects with `closed`. Idempotent. */
  close(): Promise<void> {
    return this.#link.close();
  }

  async #submitted(request: TaskRequest, signal: AbortSignal | undefined): Promise<TaskHandle> {
    return this.#handleOf(await this.#submitter.submit(request, { signal }));
  }

  #handleOf({ taskId, how }: Placed): TaskHandle {
    return new SubmittedTask(taskId, this.#handles, how);
  }
}

const CONNECT_TIMEOUT_MS = 5_000;
const TIMEOUT_MS = 30_000;

/**
 * Connects to Reeve, to the place that the commands of this shell use too. Rejects with `unreachable` when no coordinator
 * answers in time, and with `namespace_unknown` when there is no such namespace.
 *
 * @example
 * const reeve = await connect({ connect: '127.0.0.1:2181' });
 */
export async function connect(options: ConnectOptions = {}): Promise<Reeve> {
  requireOptions(options, "Write connect({ connect: '127.0.0.1:2181' }).");
  const { connect: servers, root } = resolveTarget(options);
  const sessionTimeoutMs = options.connectTimeoutMs ?? CONNECT_TIMEOUT_MS;
  const { auth = [], tls, logger = silent, timeoutMs = TIMEOUT_MS } = options;
  requireMilliseconds(timeoutMs, 'timeoutMs');
  const secure = tls === undefined ? {} : { tls };
  const layout = new Layout(root);
  const link = new ReconnectingClient({
    open: () =>
      openAt(layout.root, (aclOf) => openSession({ servers, sessionTimeoutMs, auth, ...secure, logger, aclOf })),
    connect: servers,
    root: layout.root,
    timeoutMs,
  });
  await link.open();
  await requireNamespace(link, layout, resolveNamespace(options));
  return new Reeve(link, layout, process.env.REEVE_TASK_ID);
}

/** Whoever mistypes a name is to learn it here, not from a task that nobody runs. */
async function requireNamespace(link: ReconnectingClient, layout: Layout, namespace: string): Promise<void> {
  const place = namespaceAt(layout.root);
  if (namespace === NAMESPACE_DEFAULT || place === undefined) return;
  try {
    await link.run((client, request) => new NamespaceStore(client, place.root, request).existing(namespace));
  } catch (error) {
    await link.close();
    throw error;
  }
}
