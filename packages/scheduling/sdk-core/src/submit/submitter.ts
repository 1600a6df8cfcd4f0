import { isDeepStrictEqual } from 'node:util';
import { type Backoff, codeOf } from '@reeve/base';
import { retry } from '@reeve/base/async';
import { STORED_FORMS, toPlainJson } from '@reeve/base/values';
import { TaskStore, type UniqueTask } from '@reeve/task-store';
import {
  estimateJsonSize,
  findPayloadBlob,
  hasSerialKey,
  type Layout,
  type LinkedTask,
  type NewTask,
  type TaskId,
  type TaskSpec,
  type TraceContext,
  tagsWithin,
  withInput,
} from '@reeve/tasks';
import { ChildPins } from '../children/child-pins.ts';
import { type InheritedOptions, ParentOptions } from '../children/parent-options.ts';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { encryptSignal } from '../encryption/signals.ts';
import { encryptSpec, isSamePlaintext, needsEncryption } from '../encryption/tasks.ts';
import { isNewId, UsedIdFinder, type UsedIds } from '../history/used-ids.ts';
import { ReeveError } from '../reeve-error.ts';
import { LargeValues } from '../values/large-values.ts';
import {
  checkLargePayload,
  isSameLargeInput,
  isSurelyEncodable,
  PayloadUploader,
  toHashedWork,
} from '../values/payload-uploader.ts';
import { encodeSignalPayload } from '../values/stored-forms.ts';
import { toComparableWork, withWorkflowVersion } from '../workflows/workflow-version.ts';
import { Admission, type Applicant } from './admission.ts';
import { quoteValue } from './argument-checks.ts';
import { findCallerTrace } from './caller-trace.ts';
import type { GrantClaim } from './granted-submits.ts';
import { withRequestIndex } from './invalid-task.ts';
import { ReplacementOrder } from './replacement-order.ts';
import { requireTrimmedNames } from './request-names.ts';
import { isOnceChild, isRerun, type MarkedTask, RetryMarkers } from './retry-markers.ts';
import { groupInOrder } from './serial-groups.ts';
import { SerialOrder } from './serial-order.ts';
import { type ParsedSignal, parseSubmitSignal, type SubmitSignal, submitSignalled } from './signal-submitter.ts';
import { takeRequest } from './take-request.ts';
import { newTaskId, taskIdOf } from './task-id.ts';
import { buildSpec, type TaskRequest } from './task-request.ts';
import { type Duplicates, encodeTask, NO_DUPLICATES, TaskWriter } from './task-writer.ts';
import { submitTraced } from './tracing.ts';
import { parseUniqueThen, type UniqueThen } from './unique-options.ts';
import { type OrderedCallOptions, type Placed, submitUnique } from './unique-submitter.ts';

/** Options for `submitMany` and `submitAll`. */
export interface SubmitManyOptions {
  /** Stops submitting. Acknowledged tasks stay submitted. */
  readonly signal?: AbortSignal | undefined;
  /** The timeout per batch in milliseconds. Defaults to the connection's `timeoutMs`. */
  readonly timeoutMs?: number | undefined;
  /** The batch size, from 1 to 10000. Defaults to 500. */
  readonly batchMax?: number | undefined;
  /** The submitter to record with the tasks. */
  readonly by?: string | undefined;
}

/** The parent of a child task, and its derived id unless the request has an explicit one. */
export interface ChildPlan
  extends Pick<MarkedTask, 'replaces'>,
    Pick<LinkedTask, 'page'>,
    Pick<Applicant, 'ignoresQuota'> {
  readonly parent: TaskId;
  /** The ancestors of a parent that is a child itself are read from the coordinator. */
  readonly inherited: InheritedOptions & { readonly isChild?: boolean | undefined };
  /** See `TaskSpec.attached`. */
  readonly attached?: boolean | undefined;
  readonly cleanUp?: TaskSpec['cleanUp'] | undefined;
  /** `by key`: any existing task with this id counts as the child. `by content`: it must have the same spec. */
  readonly child: { readonly taskId: TaskId; readonly same: 'by key' | 'by content' } | undefined;
  /** The key that a handler has given the child. */
  readonly childKey?: string | undefined;
  /** The span in which the handler submits the child. */
  readonly trace?: TraceContext | undefined;
  /** The scheduled run that a workflow passes on to its steps. */
  readonly schedule?: TaskSpec['schedule'] | undefined;
  readonly shard?: TaskSpec['shard'] | undefined;
  /** Aborted when the parent's attempt ends. That ends the wait for room in a full coordinator. */
  readonly signal: AbortSignal;
  /** Ends that wait too, after the current try. Once it returns true, no write of the child begins or is repeated. */
  readonly isUnwanted?: (() => boolean) | undefined;
  /** Once this is aborted, no write of the child begins. */
  readonly abandoned?: AbortSignal | undefined;
  /** Set if the child may use a slot grant. */
  readonly claim?: GrantClaim | undefined;
  /** Called when a full coordinator has refused the child. Throws if waiting cannot help. */
  readonly onRefused: () => Promise<void>;
}

/** The number of pipelined batches per stream. */
const BATCHES_IN_FLIGHT = 4;
const BATCH_DEFAULT = 500;
const BATCH_MAX = 10_000;
/** As many as the default batches in flight, which are built at once anyway. */
const TASKS_KEPT_MAX = BATCHES_IN_FLIGHT * BATCH_DEFAULT;
/** A batch ends early at this size of payloads, which bounds the memory of a stream. */
const BATCH_BYTES_MAX = 8 * 1024 * 1024;
/** The spec has the key only for display. */
const CHILD_KEY_STORED_MAX = 128;
const UNCONDITIONAL: Pick<OwnTask, 'claim'> = { claim: {} };
const ROOM_BACKOFF: Backoff = { baseMs: 200, factor: 2, ceilingMs: 5_000, jitter: 0.5 };

/** Builds and writes tasks. Ids are generated on the client, so an unacknowledged write can be repeated safely. */
export class Submitter {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  readonly #admission: Admission;
  readonly #parentOptions: ParentOptions;
  readonly #childPins: ChildPins;
  readonly #writer: TaskWriter;
  readonly #uploader: PayloadUploader;
  readonly #usedIds: UsedIdFinder;
  readonly #retryMarkers: RetryMarkers;
  readonly #replacementOrder = new ReplacementOrder();
  readonly #serialOrder: SerialOrder;
  readonly #parent: () => TaskId | undefined;

  /** @param parent returns the task whose attempt is submitting, if any */
  constructor(connection: ReconnectingClient, layout: Layout, parent: () => TaskId | undefined) {
    this.#connection = connection;
    this.#layout = layout;
    this.#admission = new Admission(connection, layout);
    this.#parentOptions = new ParentOptions(connection, layout);
    this.#childPins = new ChildPins(connection, layout);
    this.#writer = new TaskWriter(connection, layout);
    this.#uploader = new PayloadUploader(connection, layout);
    this.#usedIds = new UsedIdFinder(connection, layout);
    this.#retryMarkers = new RetryMarkers(connection, layout);
    this.#serialOrder = new SerialOrder(connection);
    this.#parent = parent;
  }

  /** See `TaskWriter.onLoneWrite`. */
  onLoneWrite(listener: (taskId: TaskId) => void): void {
    this.#writer.onLoneWrite = listener;
  }

  async submit(request: TaskRequest, options: CallOptions): Promise<Placed> {
    const task = newTask(request);
    const isNew = task.id === 'made' && this.#parent() === undefined;
    const [placed] = await this.#send([isNew ? Object.assign(task, UNCONDITIONAL) : task], options);
    return placed as Placed;
  }

  /** Signals the holder of the request's key, or submits the task with the signal pending. */
  async submitWithSignal(request: TaskRequest, signal: SubmitSignal): Promise<Placed> {
    const [placed] = await this.#send([withSignal(newTask(request), signal)], {});
    return placed as Placed;
  }

  /** Submits the results of `prepareTask` as one batch. A task with a signal has to be alone. */
  submitPrepared(tasks: readonly PreparedTask[], options: CallOptions): Promise<readonly Placed[]> {
    // A whole batch would otherwise pass a limit that was set while this process was idle.
    this.#admission.dropStale();
    return this.#submitNow(tasks, options, undefined);
  }

  /** Submits a stored spec as a new task. @throws ReeveError `task_duplicate` if its deduplication key is taken */
  async submitSpec(spec: TaskSpec, id: string | undefined, options: CallOptions): Promise<Placed> {
    const taskId = id === undefined ? newTaskId() : taskIdOf(id);
    const task: OwnTask = {
      taskId,
      spec,
      id: id === undefined ? 'made' : 'given',
      ifTaken: 'refuse',
      spans: undefined,
    };
    const [placed] = await this.#submitNow([task], options, undefined);
    return placed as Placed;
  }

  /**
   * Submits a child task, which an earlier attempt of the parent may already have submitted. While the coordinator
   * is full, it waits.
   *
   * @throws ReeveError `invalid_task`, synchronously
   */
  submitChild(request: TaskRequest, plan: ChildPlan): Promise<readonly Placed[]> {
    const { parent, inherited, child, replaces, trace, page, ignoresQuota, signal, onRefused } = plan;
    const { schedule, attached, cleanUp, shard, abandoned, isUnwanted } = plan;
    // A parent with a family record stores its joins there, and its retry decides whether to repeat them.
    const linked = page && { page, needsReceipt: false };
    const own: OwnTask = Object.assign(buildTask(request), linked, ignoresQuota && { ignoresQuota });
    if (abandoned !== undefined) Object.assign(own, { abandoned });
    const spec: WritableSpec = own.spec;
    if (schedule !== undefined) spec.schedule = schedule;
    if (attached !== undefined) spec.attached = attached;
    if (cleanUp !== undefined) spec.cleanUp = cleanUp;
    if (shard !== undefined) spec.shard = shard;
    if (plan.childKey !== undefined) spec.childKey = plan.childKey.slice(0, CHILD_KEY_STORED_MAX);
    const task: OwnTask =
      child === undefined
        ? own
        : { ...own, taskId: child.taskId, id: child.same === 'by key' ? 'made' : 'derived', claim: plan.claim };
    const tasks = [asChild(withTrace(trace, replaces === undefined ? task : { replaces, ...task }), parent, inherited)];
    const options = isUnwanted === undefined ? {} : { beforeWrite: () => requireWanted(isUnwanted) };
    const submit = () => this.#submitNow(tasks, options, inherited.isChild ? parent : undefined);
    const rethrow = async (error: unknown): Promise<never> => {
      if (lacksRoom(error) && !signal.aborted) await onRefused();
      throw error;
    };
    const onError = (error: unknown) => {
      if (!mayLackRoom(error) || signal.aborted || isUnwanted?.()) throw error;
    };
    return submit().catch(async (error: unknown) => {
      await rethrow(error).catch(onError);
      const submitAgain = () => (isUnwanted?.() ? Promise.reject(error) : submit().catch(rethrow));
      return retry(submitAgain, { backoff: ROOM_BACKOFF, signal, onError });
    });
  }

  /**
   * Submits a stream in batches and yields each batch's results in order. If the stream throws, the tasks before the
   * error are submitted and yielded first.
   *
   */
  async *submitMany(
    requests: Iterable<TaskRequest> | AsyncIterable<TaskRequest>,
    options: SubmitManyOptions,
    intake: Intake,
  ): AsyncGenerator<readonly Placed[]> {
    const { signal, timeoutMs, by } = options;
    const inFlight: Promise<readonly Placed[]>[] = [];
    let count = 0;
    let lastSerial: Promise<unknown> = Promise.resolve();
    for await (const batch of toBatches(requests, resolveBatchMax(options), intake)) {
      if ('failure' in batch) {
        for (const sent of inFlight) yield await sent;
        throw batch.failure;
      }
      const tasks = by === undefined ? batch : batch.map((task) => ({ ...task, spec: { by, ...task.spec } }));
      const first = count;
      count += tasks.length;
      const send = () =>
        this.#send(tasks, { signal, timeoutMs }).catch((error: unknown) => {
          const at = codeOf(error) === 'invalid_task' ? tasks.findIndex((task) => !isEncodable(task)) : -1;
          throw at === -1 ? error : withRequestIndex(error, requests, first + at);
        });
      // A batch must not be written if the one before it has failed, and its timeout starts only after that one.
      const isSerial = tasks.some(({ spec }) => hasSerialKey(spec));
      const sent = isSerial ? lastSerial.then(send) : send();
      if (isSerial) lastSerial = sent;
      // A rejection is handled below, in order. Until then it must not count as unhandled.
      sent.catch(() => {});
      inFlight.push(sent);
      if (inFlight.length >= BATCHES_IN_FLIGHT) yield await (inFlight.shift() as Promise<readonly Placed[]>);
    }
    for (const sent of inFlight) yield await sent;
  }

  #send(tasks: readonly OwnTask[], options: CallOptions): Promise<readonly Placed[]> {
    const queues = tasks.map(({ spec }) => spec.queue);
    return submitTraced({ queues }, (trace) => {
      const own = trace === undefined ? tasks : tasks.map((task) => withTrace(trace, task));
      return this.#submitNow(own, options, this.#parent());
    });
  }

  #submitNow(
    tasks: readonly OwnTask[],
    options: OrderedCallOptions,
    parent: TaskId | undefined,
  ): Promise<readonly Placed[]> {
    return this.#replacementOrder.run(tasks, (earlier) =>
      this.#serialOrder.run(tasks, (turn) =>
        this.#admitAndPlace(tasks, (earlier ?? turn) === undefined ? options : { ...options, earlier, turn }, parent),
      ),
    );
  }

  async #admitAndPlace(
    requested: readonly OwnTask[],
    options: OrderedCallOptions,
    parent: TaskId | undefined,
  ): Promise<readonly Placed[]> {
    const plain = parent === undefined ? requested : await this.#toChildren(requested, parent, options);
    const { keyring } = this.#connection;
    const own = plain.some(({ spec }) => needsEncryption(keyring, spec)) ? await this.#encrypt(plain) : plain;
    // The tasks of one call have the same parent.
    const tasks = own[0]?.spec.pinnedTo === undefined ? own : await this.#childPins.confirm(own);
    try {
      const given = listOldGivenIds(tasks);
      const used = given.length === 0 ? undefined : await this.#usedIds.find(given, options);
      const placed = await (used === undefined ? this.#write(tasks, options) : this.#writeUnused(tasks, used, options));
      if (tasks.some(isRerun)) await this.#retryMarkers.markOriginals(tasks, placed, options);
      return placed;
    } catch (error) {
      throw inDoubt(error, tasks);
    }
  }

  #encrypt(tasks: readonly OwnTask[]): readonly OwnTask[] | Promise<readonly OwnTask[]> {
    const { keyring } = this.#connection;
    const withSpec = async ({ sent, ...task }: OwnTask, encrypting: TaskSpec | Promise<TaskSpec>): Promise<OwnTask> => {
      const spec = await encrypting;
      if (sent?.signal.payload === undefined) return { ...task, spec, ...(sent && { sent }) };
      const payload = await encryptSignal(keyring, spec.encryptionKeyId, sent.signal.payload);
      return { ...task, spec, sent: { ...sent, signal: { ...sent.signal, payload } } };
    };
    const encrypt = (task: OwnTask) => {
      const mayRepeat = task.id !== 'made' || task.spec.parent !== undefined;
      try {
        const spec = encryptSpec(keyring, task.spec, mayRepeat ? task.taskId : undefined);
        return spec instanceof Promise || task.sent !== undefined ? withSpec(task, spec) : { ...task, spec };
      } catch (error) {
        // A throw would leave the promises of the earlier tasks without a handler.
        return Promise.reject(error);
      }
    };
    const encrypted = tasks.map(encrypt);
    return encrypted.some((task) => task instanceof Promise) ? Promise.all(encrypted) : (encrypted as OwnTask[]);
  }

  /** A task that is in the tree is not written either, because retention could delete it just before the write. */
  async #writeUnused(
    tasks: readonly OwnTask[],
    { live, archived }: UsedIds,
    options: OrderedCallOptions,
  ): Promise<readonly Placed[]> {
    // The signal of a repeated submit may not have been stored yet.
    const stored = tasks.filter(({ taskId, sent }) => live.has(taskId) && sent === undefined);
    const used = new Set([...stored.map(({ taskId }) => taskId), ...archived.keys()]);
    const unused = tasks.filter(({ taskId }) => !used.has(taskId));
    const placed = (unused.length === 0 ? [] : await this.#write(unused, options)).values();
    if (stored.length > 0) await this.#checkSame(stored, NO_DUPLICATES, options);
    const values = LargeValues.of({ connection: this.#connection, layout: this.#layout });
    for (const { taskId, spec } of tasks) {
      const run = archived.get(taskId);
      if (run !== undefined && !(await isSameTask([run.spec, spec], values, options)))
        throw idTakenError(taskId, run.spec);
    }
    return tasks.map(({ taskId }) => (used.has(taskId) ? { taskId, how: 'found' } : (placed.next().value as Placed)));
  }

  async #write(tasks: readonly OwnTask[], options: OrderedCallOptions): Promise<readonly Placed[]> {
    const admitting = this.#admission.check(tasks, options);
    if (admitting !== undefined) await admitting;
    const [first] = tasks;
    if (first?.sent !== undefined) {
      const session = { connection: this.#connection, layout: this.#layout };
      return [await submitSignalled(session, { taskId: first.taskId, spec: first.spec, ...first.sent }, options)];
    }
    if (tasks.some(isOnceChild)) await this.#retryMarkers.markAncestors(tasks);
    return await this.#uploader.run(tasks, options, (ready, limits) =>
      ready.length > 1 ? this.#placeMany(ready, limits) : this.#place(ready, limits),
    );
  }

  async #placeMany(tasks: readonly OwnTask[], options: OrderedCallOptions): Promise<readonly Placed[]> {
    const isOrdered = tasks.some(({ spec }) => hasSerialKey(spec));
    const placed: Placed[] = [];
    for (const group of isOrdered ? groupInOrder(tasks) : [tasks]) placed.push(...(await this.#place(group, options)));
    return placed;
  }

  async #toChildren(tasks: readonly OwnTask[], parent: TaskId, options: CallOptions): Promise<readonly OwnTask[]> {
    const inherited = await this.#parentOptions.of(parent, options);
    return tasks.map((task) => asChild(task, parent, inherited));
  }

  async #place(tasks: readonly OwnTask[], options: OrderedCallOptions): Promise<readonly Placed[]> {
    if (tasks[0]?.abandoned?.aborted) throw new ReeveError({ code: 'aborted' }, 'The attempt of the parent has ended.');
    const unique = tasks.filter(isUnique);
    const others = unique.length === 0 ? tasks : tasks.filter((task) => !isUnique(task));
    const existing = others.length === 0 ? NO_DUPLICATES : await this.#writer.write(others, options);
    if (unique.length === 0 && existing.size === 0) return tasks.map(({ taskId }) => ({ taskId, how: 'submitted' }));
    const places = { connection: this.#connection, layout: this.#layout };
    const found = unique.length === 0 ? [] : await submitUnique(places, unique, options);
    const joined = new Map(unique.flatMap(({ taskId }, i) => (found[i]?.how === 'joined' ? [[taskId, found[i]]] : [])));
    const isOld = (task: OwnTask) => (isUnique(task) ? !joined.has(task.taskId) : existing.has(task.taskId));
    const named = tasks.filter((task) => task.id !== 'made' && isOld(task));
    const old = named.length === 0 ? new Set<TaskId>() : await this.#checkSame(named, existing, options);
    const unlinked = new Set(found.flatMap(({ taskId, how }) => (how === 'found' ? taskId : [])));
    const isFound = ({ taskId, page }: OwnTask) =>
      old.has(taskId) || (page !== undefined && (existing.has(taskId) || unlinked.has(taskId)));
    return tasks.map((task) => {
      const other = joined.get(task.taskId);
      if (other === undefined) return { taskId: task.taskId, how: isFound(task) ? 'found' : 'submitted' };
      if (task.ifTaken === 'refuse') throw duplicateError(task, other.taskId);
      return other;
    });
  }

  /**
   * The store ignores an existing id, which is right after a lost reply but wrong if another task has it, so compare
   * the specs. Returns the tasks that this call did not create.
   */
  async #checkSame(
    tasks: readonly NewTask[],
    existing: Duplicates,
    options: CallOptions,
  ): Promise<ReadonlySet<TaskId>> {
    const taskIds = tasks.map((task) => task.taskId);
    const specs = await this.#connection.run(
      (client, request) => new TaskStore(client, this.#layout).readSpecs(taskIds, request),
      options,
    );
    const values = LargeValues.of({ connection: this.#connection, layout: this.#layout });
    const found = new Set<TaskId>();
    for (const [at, { taskId, spec }] of tasks.entries()) {
      const known = specs[at];
      if (known?.kind !== 'found') continue;
      if (!(await isSameTask([known.value, spec], values, options))) throw idTakenError(taskId, known.value);
      // A task written by an earlier try of this call has the same submit time.
      if (existing.get(taskId) === 'first try' || known.value.submittedAt !== spec.submittedAt) found.add(taskId);
    }
    return found;
  }
}

/**
 * Validates a task like `submit`, without sending it. Use it to check a whole batch before submitting any of it.
 *
 * @throws ReeveError `invalid_task`
 */
export function checkTakenTask(request: TaskRequest): void {
  checkEncoding(newTask(request));
}

/**
 * Validates all requests, and lets the event loop run in between. Returns the tasks of the first ones. The others are
 * built again when their turn comes, because a task's deadlines count from the time at which it is built.
 *
 * @throws ReeveError `invalid_task`
 */
export async function checkTasks(requests: readonly TaskRequest[]): Promise<readonly PreparedTask[]> {
  const first: OwnTask[] = [];
  for (const [index, request] of requests.entries()) {
    if (index > 0 && index % BATCH_MAX === 0) await new Promise(setImmediate);
    try {
      const task = newTask(request);
      checkEncoding(task);
      if (index < TASKS_KEPT_MAX) first.push(task);
    } catch (error) {
      throw withRequestIndex(error, requests, index);
    }
  }
  return first;
}

function checkEncoding({ taskId, spec }: NewTask): void {
  if (!isSurelyEncodable(spec)) encodeTask({ taskId, spec: checkLargePayload(spec) });
}

function isEncodable(task: NewTask): boolean {
  try {
    checkEncoding(task);
    return true;
  } catch {
    return false;
  }
}

/**
 * A task to submit. A `made` id is generated, so no other task can have it. A `derived` one is that of a child, which is
 * retained while its parent may submit it again.
 */
interface OwnTask extends MarkedTask, LinkedTask, Applicant, Pick<UniqueTask, 'needsReceipt'> {
  readonly id: 'given' | 'derived' | 'made';
  readonly ifTaken: UniqueThen;
  /** Once this is aborted, no write of the task begins. Unlike the signal of a call, it lets submits share a transaction. */
  readonly abandoned?: AbortSignal;
  /** Set if it may use a slot grant. */
  readonly claim?: GrantClaim | undefined;
  /** The signal that goes with it. Such a task is submitted alone. */
  readonly sent?: ParsedSignal;
  /** How the spans of its attempts relate to the submit span. */
  readonly spans: TaskRequest['trace'];
}

type WritableSpec = { -readonly [K in keyof TaskSpec]: TaskSpec[K] };

/** Lists the callers' ids whose task may have been deleted from the tree. */
function listOldGivenIds(tasks: readonly OwnTask[]): readonly TaskId[] {
  return tasks.filter(({ id, taskId }) => id === 'given' && !isNewId(taskId, Date.now())).map(({ taskId }) => taskId);
}

function isUnique(task: OwnTask): task is OwnTask & UniqueTask {
  return task.spec.unique !== undefined;
}

function newTask(request: TaskRequest): OwnTask {
  requireTrimmedNames(request);
  // First, because it rejects a request that is no object.
  const task = buildTask(withWorkflowVersion(request));
  return withTrace(findCallerTrace(request), task);
}

function buildTask(request: TaskRequest): OwnTask {
  const spec = buildSpec(request, Date.now());
  const ifTaken = parseUniqueThen(request.unique);
  const spans = request.trace;
  if (request.id === undefined) return { taskId: newTaskId(), spec, id: 'made', ifTaken, spans };
  // A submit that is refused has joined nothing.
  return { taskId: taskIdOf(request.id), spec, id: 'given', ifTaken, spans, needsReceipt: ifTaken !== 'refuse' };
}

/** A valid task that has not been written. */
export type PreparedTask = OwnTask;

/** What the process that has made a request knew besides it. */
interface RequestOrigin {
  readonly by: string | undefined;
  readonly trace: TraceContext | undefined;
  readonly signal: SubmitSignal | undefined;
}

/** Builds the task for a request of another process. @throws ReeveError `invalid_task`, `invalid_argument` */
export function prepareTask(request: TaskRequest, { by, trace, signal }: RequestOrigin): PreparedTask {
  const traced = withTrace(trace, newTask(takeRequest(request, STORED_FORMS)));
  encodeSignalPayload(STORED_FORMS, signal?.payload);
  const task = by === undefined ? traced : { ...traced, spec: { by, ...traced.spec } };
  return signal === undefined ? task : withSignal(task, signal);
}

function withSignal(task: OwnTask, signal: SubmitSignal): OwnTask {
  const sent = parseSubmitSignal(signal, task);
  const { by } = sent.signal;
  return { ...task, spec: { ...(by !== undefined && { by }), ...task.spec }, sent };
}

function withTrace(trace: TraceContext | undefined, task: OwnTask): OwnTask {
  if (trace === undefined) return task;
  return { ...task, spec: { trace: task.spans === 'child' ? { as: 'child', ...trace } : trace, ...task.spec } };
}

function asChild(task: OwnTask, parent: TaskId, inherited: InheritedOptions): OwnTask {
  const { tags, fairnessKey, retainMs, ancestors, pinnedTo } = inherited;
  const spec: WritableSpec = { parent, ...task.spec };
  // A handler's default replaces what a child inherits, but not what its submit has set.
  const own = (['tags', 'fairnessKey'] as const).filter((name) => task.spec[name] !== undefined);
  if (own.length > 0) spec.explicit = [...(spec.explicit ?? []), ...own];
  if (tags !== undefined && Object.keys(tags).length > 0) spec.tags = tagsWithin(tags, task.spec.tags);
  if (fairnessKey !== undefined) spec.fairnessKey ??= fairnessKey;
  if (retainMs !== undefined && spec.retainMs === undefined) Object.assign(spec, { retainMs, inheritsRetain: true });
  if (ancestors !== undefined && ancestors.length > 0) spec.ancestors = ancestors;
  if (pinnedTo !== undefined) spec.pinnedTo = pinnedTo;
  if (inherited.encryptionKeyId !== undefined) spec.encryptionKeyId ??= inherited.encryptionKeyId;
  if (inherited.sensitive !== undefined && spec.work.kind === 'handler')
    spec.sensitive = [...new Set([...(spec.sensitive ?? []), ...inherited.sensitive])];
  return { ...task, spec };
}

/** The code is not `aborted`, because a workflow would retry that. */
function requireWanted(isUnwanted: () => boolean): void {
  if (isUnwanted()) throw new ReeveError({ code: 'refused' }, 'The workflow stopped before this task was submitted.');
}

/** Repeats an idempotent write of a handler while it lacks room, until `signal` is aborted. */
export function waitForRoom<T>(write: () => Promise<T>, signal: AbortSignal): Promise<T> {
  const onError = (error: unknown) => {
    if (!mayLackRoom(error)) throw error;
  };
  return retry(write, { backoff: ROOM_BACKOFF, signal, onError });
}

/** A full coordinator throttles children, so their writes time out. A worker that is cut off loses its session. */
function mayLackRoom(error: unknown): boolean {
  const code = codeOf(error);
  return (
    code === 'deadline_exceeded' ||
    code === 'blob_store_unavailable' ||
    code === 'history_unavailable' ||
    lacksRoom(error)
  );
}

/** Whether the coordinator has refused a write that may fit later. */
function lacksRoom(error: unknown): boolean {
  if (!(error instanceof ReeveError)) return false;
  if (error.code === 'coordinator_full') return error.facts.retryAfterMs !== undefined;
  return error.facts.reason === 'throttled_op' || lacksRoom(error.cause);
}

/** After a timeout or abort the task may exist, so give the caller its id for a safe retry. */
function inDoubt(error: unknown, [task, ...more]: readonly OwnTask[]): unknown {
  if (!(error instanceof ReeveError) || task === undefined || more.length > 0) return error;
  const isEndedByRestore = error.code === 'blob_store_unavailable' && codeOf(error.cause) === 'aborted';
  if (error.code !== 'deadline_exceeded' && error.code !== 'aborted' && !isEndedByRestore) return error;
  const { taskId } = task;
  const advice = `The task may still have been submitted. To retry without a duplicate, submit it with the id ${taskId}.`;
  return new ReeveError({ ...error.facts, taskId, advice }, error.message, { cause: error });
}

/** It names the key of the stored task, with which a client of the HTTP API encrypts its payload again after a rotation. */
function idTakenError(taskId: TaskId, { encryptionKeyId }: TaskSpec): ReeveError {
  const advice = 'Omit the id to submit a new task, or rerun the existing one with "reeve tasks retry".';
  return new ReeveError(
    { code: 'task_exists', taskId, ...(encryptionKeyId !== undefined && { encryptionKeyId }), advice },
    `Task ${taskId} already exists with a different spec.`,
  );
}

function duplicateError({ spec: { unique } }: NewTask, taskId: TaskId): ReeveError {
  const key = `The deduplication key ${quoteValue(unique?.key)}`;
  if ((unique?.expectLatest ?? taskId) !== taskId) {
    const advice = 'Take the outcome of that task into account, and submit again.';
    return new ReeveError(
      { code: 'task_duplicate', taskId, advice },
      `${key} has a later run than expected, of task ${taskId}.`,
    );
  }
  const advice = 'Wait for that task to finish, or join it by setting `unique.then` (--unique-then) to "join".';
  return new ReeveError({ code: 'task_duplicate', taskId, advice }, `${key} is held by task ${taskId}.`);
}

/** How the requests of a stream become tasks. */
export interface Intake {
  /** Applies `takeRequest`, unless the caller has done so. */
  readonly take: (request: TaskRequest) => TaskRequest;
  /** The tasks of the first requests, from `checkTasks`. */
  readonly checked?: readonly PreparedTask[];
}

/** Splits a stream into batches. If it throws, the error is yielded last. */
async function* toBatches(
  requests: Iterable<TaskRequest> | AsyncIterable<TaskRequest>,
  batchMax: number,
  { take, checked = [] }: Intake,
): AsyncGenerator<readonly OwnTask[] | { readonly failure: unknown }> {
  let batch: OwnTask[] = [];
  let [bytes, index] = [0, 0];
  let failed: { readonly failure: unknown } | undefined;
  try {
    for await (const request of requests) {
      let task: OwnTask;
      try {
        task = checked[index] ?? newTask(take(request));
      } catch (error) {
        throw withRequestIndex(error, requests, index);
      }
      batch.push(task);
      index += 1;
      if (task.spec.work.kind === 'handler') bytes += estimateJsonSize(task.spec.work.payload, BATCH_BYTES_MAX);
      if (batch.length < batchMax && bytes < BATCH_BYTES_MAX) continue;
      yield batch;
      batch = [];
      bytes = 0;
    }
  } catch (failure) {
    failed = { failure };
  }
  if (batch.length > 0) yield batch;
  if (failed !== undefined) yield failed;
}

/** @throws ReeveError `invalid_argument` */
export function resolveBatchMax(options: SubmitManyOptions): number {
  const batchMax = options.batchMax ?? BATCH_DEFAULT;
  if (Number.isInteger(batchMax) && batchMax >= 1 && batchMax <= BATCH_MAX) return batchMax;
  const message = `\`batchMax\` must be an integer between 1 and ${BATCH_MAX}; got ${quoteValue(batchMax)}.`;
  throw new ReeveError({ code: 'invalid_argument' }, message);
}

/** Like `isSame`, and also accepts a large payload whose keys are in another order, or one that is encrypted differently. */
export async function isSameTask(
  [a, b]: readonly [TaskSpec, TaskSpec],
  values: LargeValues,
  options: CallOptions,
): Promise<boolean> {
  if (isSame(a, b)) return true;
  if ((a.encryptionKeyId ?? b.encryptionKeyId) !== undefined) {
    const toOptions = ({ encryptionKeyId: _, encryptionKeyCheck: __, ...spec }: TaskSpec) => ({
      ...spec,
      work: a.work,
    });
    const toWork = ({ work }: TaskSpec) =>
      toComparableWork((a.restarted ?? b.restarted) === undefined ? work : withInput(work, null));
    return isSame(toOptions(a), toOptions(b)) && isSamePlaintext([toWork(a), toWork(b)], values, options);
  }
  const toBare = (spec: TaskSpec) => ({ ...spec, work: withInput(spec.work, null) });
  return isSame(toBare(a), toBare(b)) && isSameLargeInput([a.work, b.work], values, options);
}

/**
 * Whether two specs describe the same task, ignoring when and by whom they were submitted and later moves. Ignores the
 * tags and fairness keys of children, because a stored child may lack those of its parent.
 */
export function isSame(a: TaskSpec, b: TaskSpec): boolean {
  const given = {
    submittedAt: 0,
    notBefore: 0,
    isAbsolute: undefined,
    parent: undefined,
    ancestors: undefined,
    childKey: undefined,
    trace: undefined,
    by: undefined,
    position: undefined,
    // A child is detached if its parent submits it while cleaning up, and the parent's retry submits it on its normal path.
    attached: undefined,
    // A stored task may lack it.
    explicit: undefined,
    // A deployment may add paths between a submit and its repetition.
    sensitive: undefined,
    pinnedTo: undefined,
    pinWrite: undefined,
    defaultsWrite: undefined,
    // A stored task with a serial key may lack it.
    keepOrder: undefined,
  };
  const inherited = (a.parent ?? b.parent) === undefined ? {} : { tags: undefined, fairnessKey: undefined };
  const moved = (a.moved ?? b.moved) === undefined ? {} : { queue: undefined, moved: undefined };
  // Likewise a backoff without retries.
  const unretried = a.retry.attemptsMax === 1 && b.retry.attemptsMax === 1 ? { retry: undefined } : {};
  // The primary has applied the `once` of the handler.
  const once = (a.handlerOnce ?? b.handlerOnce) && { handlerOnce: undefined, repeat: undefined, retry: undefined };
  const retain = (a.inheritsRetain ?? b.inheritsRetain) && { retainMs: undefined, inheritsRetain: undefined };
  const declared = Object.fromEntries(
    (a.defaultsWrite ?? b.defaultsWrite)?.fields.map((name) => [name, undefined]) ?? [],
  );
  const ignored = { ...given, ...declared, ...retain, ...inherited, ...moved, ...unretried, ...once };
  const hasBlob = (findPayloadBlob(a.work) ?? findPayloadBlob(b.work)) !== undefined;
  const asked = (spec: TaskSpec) => {
    // These depend on the task that held the key before.
    const unique = spec.unique && {
      ...spec.unique,
      since: undefined,
      due: undefined,
      follows: undefined,
      after: undefined,
      // A stored task that replaces others may lack it.
      ...(spec.unique.ifTaken === 'replace' && { latestOnly: undefined }),
    };
    // A restart has replaced the submitted payload.
    const own = (a.restarted ?? b.restarted) === undefined ? spec.work : withInput(spec.work, null);
    const work = toComparableWork(hasBlob ? toHashedWork(own) : own);
    // Releases before 2.0 stored a `Date` as its text, and left out an undefined property.
    return toPlainJson(JSON.parse(JSON.stringify({ ...spec, ...ignored, restarted: undefined, work, unique })));
  };
  return isDeepStrictEqual(asked(a), asked(b));
}
