import { codeOf } from '@reeve/base';
import { TaskStore, type UniqueTask } from '@reeve/task-store';
import { hasSerialKey, type Layout, type NewTask, type TaskId, type TaskSpec } from '@reeve/tasks';
import { ChildPins } from '../children/child-pins.ts';
import { ParentOptions } from '../children/parent-options.ts';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import type { Session } from '../connection/session-access.ts';
import type { NodeKeyring } from '../encryption/node-cipher.ts';
import { encryptSignal } from '../encryption/signals.ts';
import { encryptSpec, needsEncryption } from '../encryption/tasks.ts';
import { isNewId, UsedIdFinder, type UsedIds } from '../history/used-ids.ts';
import { ReeveError } from '../reeve-error.ts';
import { attemptEndedError } from '../results/task-result.ts';
import { PayloadUploader } from '../values/payload-uploader.ts';
import { Admission } from './admission.ts';
import { quoteValue } from './argument-checks.ts';
import { asChild, buildNewTask, withSignal, withTrace } from './build-task.ts';
import type { PreparedTask } from './prepared-task.ts';
import { ReplacementOrder } from './replacement-order.ts';
import { isOnceChild, isRerun, RetryMarkers } from './retry-markers.ts';
import { requireSameTask } from './same-task.ts';
import { groupInOrder, SerialOrder } from './serial-order.ts';
import { submitSignalled } from './signal-submitter.ts';
import { newTaskId, taskIdOf } from './task-id.ts';
import type { SubmitSignal, TaskRequest } from './task-request.ts';
import { type Duplicates, NO_DUPLICATES, TaskWriter } from './task-writer.ts';
import { submitTraced } from './tracing.ts';
import { type OrderedCallOptions, type Placed, submitUnique } from './unique-submitter.ts';

const UNCONDITIONAL: Pick<PreparedTask, 'claim'> = { claim: {} };

/** Builds and writes tasks. Ids are generated on the client, so an unacknowledged write can be repeated safely. */
export class Submitter {
  readonly #session: Session;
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
    this.#session = { connection, layout };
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
    const task = buildNewTask(request);
    const isNew = task.id === 'made' && this.#parent() === undefined;
    const [placed] = await this.send([isNew ? Object.assign(task, UNCONDITIONAL) : task], options);
    return placed as Placed;
  }

  /** Signals the holder of the request's key, or submits the task with the signal pending. */
  async submitWithSignal(request: TaskRequest, signal: SubmitSignal): Promise<Placed> {
    const [placed] = await this.send([withSignal(buildNewTask(request), signal)], {});
    return placed as Placed;
  }

  /** Submits the results of `prepareTask` as one batch. A task with a signal has to be alone. */
  submitPrepared(tasks: readonly PreparedTask[], options: CallOptions): Promise<readonly Placed[]> {
    // A whole batch would otherwise pass a limit that was set while this process was idle.
    this.#admission.dropStale();
    return this.submitInOrder(tasks, options, undefined);
  }

  /** Submits a stored spec as a new task. @throws ReeveError `task_duplicate` if its deduplication key is taken */
  async submitSpec(spec: TaskSpec, id: string | undefined, options: CallOptions): Promise<Placed> {
    const taskId = id === undefined ? newTaskId() : taskIdOf(id);
    const task: PreparedTask = { taskId, spec, id: id === undefined ? 'made' : 'given', ifTaken: 'refuse' };
    const [placed] = await this.submitInOrder([task], options, undefined);
    return placed as Placed;
  }

  /** Submits the tasks of one call in a span, and as children if a task is calling. */
  send(tasks: readonly PreparedTask[], options: CallOptions): Promise<readonly Placed[]> {
    const queues = tasks.map(({ spec }) => spec.queue);
    return submitTraced({ queues }, (trace) => {
      const own = trace === undefined ? tasks : tasks.map((task) => withTrace(trace, task));
      return this.submitInOrder(own, options, this.#parent());
    });
  }

  /** Submits tasks behind the earlier ones that share a serial key, or a key that they replace. */
  submitInOrder(
    tasks: readonly PreparedTask[],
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
    requested: readonly PreparedTask[],
    options: OrderedCallOptions,
    parent: TaskId | undefined,
  ): Promise<readonly Placed[]> {
    const plain = parent === undefined ? requested : await this.#toChildren(requested, parent, options);
    const { keyring } = this.#session.connection;
    const own = plain.some(({ spec }) => needsEncryption(keyring, spec)) ? await encryptTasks(keyring, plain) : plain;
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

  /** A task that is in the tree is not written either, because retention could delete it just before the write. */
  async #writeUnused(
    tasks: readonly PreparedTask[],
    { live, archived }: UsedIds,
    options: OrderedCallOptions,
  ): Promise<readonly Placed[]> {
    // The signal of a repeated submit may not have been stored yet.
    const stored = tasks.filter(({ taskId, sent }) => live.has(taskId) && sent === undefined);
    const used = new Set([...stored.map(({ taskId }) => taskId), ...archived.keys()]);
    const unused = tasks.filter(({ taskId }) => !used.has(taskId));
    const placed = (unused.length === 0 ? [] : await this.#write(unused, options)).values();
    if (stored.length > 0) await this.#checkSame(stored, NO_DUPLICATES, options);
    for (const { taskId, spec } of tasks) {
      const run = archived.get(taskId);
      if (run !== undefined) await requireSameTask(this.#session, { taskId, spec, stored: run.spec }, options);
    }
    return tasks.map(({ taskId }) => (used.has(taskId) ? { taskId, how: 'found' } : (placed.next().value as Placed)));
  }

  async #write(tasks: readonly PreparedTask[], options: OrderedCallOptions): Promise<readonly Placed[]> {
    const admitting = this.#admission.check(tasks, options);
    if (admitting !== undefined) await admitting;
    const [first] = tasks;
    if (first?.sent !== undefined)
      return [await submitSignalled(this.#session, { taskId: first.taskId, spec: first.spec, ...first.sent }, options)];
    if (tasks.some(isOnceChild)) await this.#retryMarkers.markAncestors(tasks);
    return await this.#uploader.run(tasks, options, (ready, limits) =>
      ready.length > 1 ? this.#placeMany(ready, limits) : this.#place(ready, limits),
    );
  }

  async #placeMany(tasks: readonly PreparedTask[], options: OrderedCallOptions): Promise<readonly Placed[]> {
    const isOrdered = tasks.some(({ spec }) => hasSerialKey(spec));
    const placed: Placed[] = [];
    for (const group of isOrdered ? groupInOrder(tasks) : [tasks]) placed.push(...(await this.#place(group, options)));
    return placed;
  }

  async #toChildren(
    tasks: readonly PreparedTask[],
    parent: TaskId,
    options: CallOptions,
  ): Promise<readonly PreparedTask[]> {
    const inherited = await this.#parentOptions.of(parent, options);
    return tasks.map((task) => asChild(task, parent, inherited));
  }

  async #place(tasks: readonly PreparedTask[], options: OrderedCallOptions): Promise<readonly Placed[]> {
    if (tasks[0]?.abandoned?.aborted) throw attemptEndedError();
    const unique = tasks.filter(isUnique);
    const others = unique.length === 0 ? tasks : tasks.filter((task) => !isUnique(task));
    const existing = others.length === 0 ? NO_DUPLICATES : await this.#writer.write(others, options);
    if (unique.length === 0 && existing.size === 0) return tasks.map(({ taskId }) => ({ taskId, how: 'submitted' }));
    const found = unique.length === 0 ? [] : await submitUnique(this.#session, unique, options);
    const joined = new Map(unique.flatMap(({ taskId }, i) => (found[i]?.how === 'joined' ? [[taskId, found[i]]] : [])));
    const isOld = (task: PreparedTask) => (isUnique(task) ? !joined.has(task.taskId) : existing.has(task.taskId));
    const named = tasks.filter((task) => task.id !== 'made' && isOld(task));
    const old = named.length === 0 ? new Set<TaskId>() : await this.#checkSame(named, existing, options);
    const unlinked = new Set(found.flatMap(({ taskId, how }) => (how === 'found' ? taskId : [])));
    const isFound = ({ taskId, page }: PreparedTask) =>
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
    const { connection, layout } = this.#session;
    const taskIds = tasks.map((task) => task.taskId);
    const specs = await connection.run(
      (client, request) => new TaskStore(client, layout).readSpecs(taskIds, request),
      options,
    );
    const found = new Set<TaskId>();
    for (const [at, { taskId, spec }] of tasks.entries()) {
      const known = specs[at];
      if (known?.kind !== 'found') continue;
      await requireSameTask(this.#session, { taskId, spec, stored: known.value }, options);
      // A task written by an earlier try of this call has the same submit time.
      if (existing.get(taskId) === 'first try' || known.value.submittedAt !== spec.submittedAt) found.add(taskId);
    }
    return found;
  }
}

/** Lists the callers' ids whose task may have been deleted from the tree. */
function listOldGivenIds(tasks: readonly PreparedTask[]): readonly TaskId[] {
  return tasks.filter(({ id, taskId }) => id === 'given' && !isNewId(taskId, Date.now())).map(({ taskId }) => taskId);
}

function isUnique(task: PreparedTask): task is PreparedTask & UniqueTask {
  return task.spec.unique !== undefined;
}

/** After a timeout or abort the task may exist, so give the caller its id for a safe retry. */
function inDoubt(error: unknown, [task, ...more]: readonly PreparedTask[]): unknown {
  if (!(error instanceof ReeveError) || task === undefined || more.length > 0) return error;
  const isEndedByRestore = error.code === 'blob_store_unavailable' && codeOf(error.cause) === 'aborted';
  if (error.code !== 'deadline_exceeded' && error.code !== 'aborted' && !isEndedByRestore) return error;
  const { taskId } = task;
  const advice = `The task may still have been submitted. To retry without a duplicate, submit it with the id ${taskId}.`;
  return new ReeveError({ ...error.facts, taskId, advice }, error.message, { cause: error });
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

/** Encrypts the payloads of tasks and of their signals. Returns no promise if their keys are at hand. */
function encryptTasks(
  keyring: NodeKeyring | undefined,
  tasks: readonly PreparedTask[],
): readonly PreparedTask[] | Promise<readonly PreparedTask[]> {
  const withSpec = async ({ sent, ...task }: PreparedTask, encrypting: TaskSpec | Promise<TaskSpec>) => {
    const spec = await encrypting;
    if (sent?.signal.payload === undefined) return { ...task, spec, ...(sent && { sent }) };
    const payload = await encryptSignal(keyring, spec.encryptionKeyId, sent.signal.payload);
    return { ...task, spec, sent: { ...sent, signal: { ...sent.signal, payload } } };
  };
  const encrypt = (task: PreparedTask): PreparedTask | Promise<PreparedTask> => {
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
  return encrypted.some((task) => task instanceof Promise) ? Promise.all(encrypted) : (encrypted as PreparedTask[]);
}
