import { codeOf, eachLimited } from '@reeve/base';
import type { Coordination, RequestOptions, TransactionPart } from '@reeve/client';
import type { Decision, PendingTask, TaskRecords, TaskView } from '@reeve/scheduler';
import {
  type Assignment,
  type Cancellation,
  DEADLINE_EXCEEDED,
  decodeEarlierOutcomes,
  encodeAssignment,
  encodePrimary,
  encodeRecord,
  encodeStatus,
  findValue,
  type HistoryGap,
  HistoryLayout,
  isStartSignal,
  type Layout,
  type PrimaryRecord,
  type RecordResult,
  type TaskId,
  type TaskSpec,
  type TaskStatus,
  type UniqueRecord,
  type WorkerRecord,
} from '@reeve/tasks';
import { findFormerReaders, type ReadTask } from '../families/former-readers.ts';
import { planHorizon } from '../history/history-horizon.ts';
import { appendGap, toArchivedZxid } from '../history/history-store.ts';
import { listForDeletion, measureJournal, planJournalDeletes } from '../journals/journal-folders.ts';
import { listJoiners } from '../keys/join-store.ts';
import { failedMultiPart, type MultiWrite, type Refusals, writeMulti } from '../multi-write.ts';
import { readDataLengths, readOutlines, readSpecOutlines, readStatusOutlines } from '../reads/read-pages.ts';
import { findRecord, type Results, readAll, readRecords, readZnode, toZnode } from '../reads/read-records.ts';
import { readWaitingTasks } from '../reads/read-waiting-tasks.ts';
import type { Target } from '../target.ts';
import { TaskStoreError } from '../task-store-error.ts';
import { planFirstPin, planOnce, planSpecWrites } from '../tasks/pin-writes.ts';
import type { SpecCache } from '../tasks/spec-cache.ts';
import { readFinishedRequests } from '../workers/cancel-requests.ts';
import { type OwnedCompletion, writeCompletions } from '../workers/completion-store.ts';
import { readWorkerStops, type WorkerStop } from '../workers/worker-stops.ts';

export interface TakeOverOptions {
  readonly layout: Layout;
  readonly record: PrimaryRecord;
  /** Its ephemeral candidate znode, which must still exist, so that only a live master takes over. */
  readonly candidatePath: string;
}

interface AssignOptions extends RequestOptions {
  readonly specs?: SpecCache;
  /** Returns operations to commit with an assignment. Their refusal is reported as that of the first operation. */
  readonly extraParts?: ((decision: Decision) => readonly TransactionPart[]) | undefined;
}

export interface AssignmentKey {
  readonly taskId: TaskId;
  readonly workerId: string;
}

/** The final status for a waiting task. */
export interface WaitingCompletion {
  readonly taskId: TaskId;
  readonly status: TaskStatus;
  /** Whether the task has a cancellation request, which is deleted with the write. */
  readonly hasCancelRequest: boolean;
  /** The version of the request that the status records. A repeated request may add `cascade`. */
  readonly requestVersion?: number | undefined;
}

/** Maximum concurrent single reads. */
const READS_IN_FLIGHT = 64;

/** Attempts to write a cancellation into an assignment that its worker updates concurrently. */
const RELAY_TRIES = 3;

/** What the functions of a primary work with. */
export interface PrimaryTarget extends Target {
  readonly store: PrimaryStore;
}

export interface TimedTarget extends PrimaryTarget {
  /** On the coordinators' clock. */
  readonly now: () => number;
}

/**
 * The primary's reads and writes. Every write is a multi that first checks the version of `/reeve/primary` (invariant
 * I2). Once another master has taken over, all writes reject with `deposed`.
 */
export class PrimaryStore {
  readonly #client: Coordination;
  readonly #layout: Layout;
  readonly #target: Target;
  readonly #fence: readonly TransactionPart[];
  /** The version of `/reeve/primary` that this master wrote: its fencing token. */
  readonly epoch: number;
  /** When it took over, on the coordinators' clock. */
  readonly since: number;

  private constructor(client: Coordination, layout: Layout, { epoch, since }: Pick<PrimaryStore, 'epoch' | 'since'>) {
    this.#client = client;
    this.#layout = layout;
    this.#target = { client, layout };
    this.epoch = epoch;
    this.since = since;
    this.#fence = [{ op: 'check', path: layout.primary, version: epoch }];
  }

  /**
   * Starts a term. From now on no write of an earlier term takes effect, even one of this master that is still in
   * flight. When it resolves, this client's watches have seen all earlier writes.
   */
  static async takeOver(
    client: Coordination,
    { layout, record, candidatePath }: TakeOverOptions,
  ): Promise<PrimaryStore> {
    const data = encodePrimary(record);
    const results = await client.multi([
      { op: 'check', path: candidatePath },
      { op: 'setData', path: layout.primary, data },
    ]);
    const stat = results[1]?.stat;
    if (stat === undefined) throw new TaskStoreError({ code: 'not_initialised', root: layout.root });
    return new PrimaryStore(client, layout, { epoch: stat.version, since: stat.mtime });
  }

  /**
   * Assigns tasks, embedding the specs found in `specs`. A refusal of the first operation means that the worker is gone
   * or the task is already assigned. A refusal of the second means that the task's never-assigned marker is gone, so a
   * task with the same deduplication key may have replaced it.
   */
  async assign(decisions: readonly Decision[], options?: AssignOptions): Promise<Refusals> {
    const toParts = ({ taskId, workerId, assignment, unstarted }: Decision): TransactionPart[] => [
      {
        op: 'create',
        path: this.#layout.assignment(workerId, taskId),
        data: encodeAssignment(assignment, options?.specs?.of(taskId)),
      },
      ...(unstarted === undefined ? [] : [{ op: 'delete' as const, path: this.#layout.unstarted(unstarted, taskId) }]),
    ];
    const extraParts = options?.extraParts;
    if (extraParts === undefined) return this.write({ items: decisions, toParts }, options);
    const withExtra = (decision: Decision) => [...toParts(decision), ...extraParts(decision)];
    const refusals = await this.write({ items: decisions, toParts: withExtra }, options);
    return refusals.map((refusal, at) =>
      refusal !== undefined && refusal.part >= toParts(decisions[at] as Decision).length
        ? { ...refusal, part: 0 }
        : refusal,
    );
  }

  /**
   * Makes waiting tasks at-most-once tasks. Idempotent. A refusal means that the task has changed or is deleted or, with
   * `no_auth`, that the roles have to be applied again.
   */
  async markOnce(taskIds: readonly TaskId[]): Promise<Refusals> {
    const writes = await planSpecWrites(this.#target, taskIds, planOnce);
    return this.write({ items: writes, toParts: (part) => [part], skipsDenied: true });
  }

  /** Pins waiting tasks to the releases of their workers. Idempotent. Refusals are as for `markOnce`. */
  async pin(tasks: readonly Pick<Decision, 'taskId' | 'pin'>[]): Promise<Refusals> {
    const taskIds = tasks.map(({ taskId }) => taskId);
    const writes = await planSpecWrites(this.#target, taskIds, (task, at) =>
      planFirstPin(task, tasks[at]?.pin as string),
    );
    return this.write({ items: writes, toParts: (part) => [part], skipsDenied: true });
  }

  /** Completes attempts on behalf of lost workers. Use `provesGone` to interpret a refusal. */
  async end(completions: readonly OwnedCompletion[], options?: RequestOptions): Promise<Refusals> {
    const batch = { layout: this.#layout, completions, prefix: this.#fence };
    return this.#fenced(() => writeCompletions(this.#client, batch, options));
  }

  /** Returns those of the departed workers that were stopped gracefully. */
  readStops(workerIds: readonly string[]): Promise<ReadonlyMap<string, WorkerStop>> {
    return readWorkerStops(this.#target, workerIds);
  }

  /** Deletes assignments that never started. Their tasks wait again, with no attempt counted. */
  async takeBack(keys: readonly AssignmentKey[], options?: RequestOptions): Promise<void> {
    await this.write({ items: keys.map(this.#toAssignmentPath), toParts: toDelete }, options);
  }

  /** Finishes waiting tasks, such as cancelled ones, and deletes their cancellation requests. */
  endWaiting(tasks: readonly WaitingCompletion[], options?: RequestOptions): Promise<Refusals> {
    const layout = this.#layout;
    const toParts = ({ taskId, status, hasCancelRequest, requestVersion }: WaitingCompletion): TransactionPart[] => [
      { op: 'create', path: layout.status(taskId), data: encodeStatus(status) },
      ...(hasCancelRequest
        ? [{ op: 'delete' as const, path: layout.cancel(taskId), version: requestVersion ?? -1 }]
        : []),
    ];
    return this.write({ items: tasks, toParts }, options);
  }

  /** Writes cancellation requests into assignments. Workers see a `data_changed` event. */
  async relayCancels(keys: readonly AssignmentKey[], options?: RequestOptions): Promise<void> {
    let left = keys;
    // A worker may update its assignment once, to announce the start.
    for (let tries = 0; left.length > 0 && tries < RELAY_TRIES; tries += 1) left = await this.#relay(left, options);
  }

  /** Returns the assignments that were modified concurrently. */
  async #relay(keys: readonly AssignmentKey[], options?: RequestOptions): Promise<readonly AssignmentKey[]> {
    const found = await this.readAssignments(keys, options);
    const taskIds = keys.map(({ taskId }) => taskId);
    const requests = await this.readCancellations(taskIds, options);
    const open = keys.flatMap((key, i) => {
      const read = found[i];
      if (read?.kind !== 'found' || read.value.cancel === 'requested') return [];
      const data = encodeAssignment({ ...read.value, cancel: 'requested', ...cancellationField(requests[i]?.request) });
      const parts: TransactionPart[] = [
        // A manual retry deletes the request with the run that it was meant for.
        { op: 'check', path: this.#layout.cancel(key.taskId) },
        { op: 'setData', path: this.#toAssignmentPath(key), data, version: read.version },
      ];
      return { key, parts };
    });
    const refusals = await this.write({ items: open, toParts: ({ parts }) => parts }, options);
    return open.filter((_, i) => refusals[i]?.code === 'bad_version').map(({ key }) => key);
  }

  /**
   * Deletes the assignments, retry records, checkpoints and cancellation requests of tasks that are finished or deleted, and
   * the journals, family records and requests of deleted ones. Returns the tasks whose cancellation request stays.
   */
  async tidy(views: readonly TaskView[], options?: RequestOptions): Promise<readonly TaskView[]> {
    const layout = this.#layout;
    const cancelled = views.filter(({ finished, cancelRequested }) => finished && cancelRequested);
    const requests = await readFinishedRequests(this.#target, cancelled, options);
    const items = views.flatMap((view): TransactionPart[][] => {
      if (view.phase !== 'finished' && view.phase !== 'absent') return [];
      // Once a manual retry has deleted the status, these paths belong to the new run.
      const guard = view.finished ? [{ op: 'check' as const, path: layout.status(view.taskId) }] : [];
      const request = requests.get(view.taskId);
      return leftovers(layout, view).flatMap((path): TransactionPart[][] => {
        if (request === undefined || path !== layout.cancel(view.taskId)) return [[...guard, { op: 'delete', path }]];
        return request.isNeeded ? [] : [[...guard, { op: 'delete', path, version: request.version }]];
      });
    });
    await this.write({ items, toParts: (parts) => parts }, options);
    const absent = views.filter(({ phase }) => phase === 'absent');
    const journals = await this.#planJournalDeletes(absent, options);
    // A task with the same id may have been submitted and signalled before the listing.
    const orphans = absent.filter(({ taskId }) => journals.has(taskId));
    await this.write({ items: orphans, toParts: ({ taskId }) => journals.get(taskId) ?? [] }, options);
    await this.#deleteFamilyZnodes(views, options);
    return cancelled.filter(({ taskId }) => requests.get(taskId)?.isNeeded);
  }

  async #deleteFamilyZnodes(views: readonly TaskView[], options?: RequestOptions): Promise<void> {
    const layout = this.#layout;
    const select = (flag: 'hasLinks' | 'hasRequest') =>
      views.flatMap((view) => (view.phase === 'absent' && view[flag] ? view.taskId : []));
    // A record may not fit into one transaction.
    const records = await listForDeletion(this.#client, select('hasLinks').map(layout.linksOf), options);
    const items = [...records.flat(), ...select('hasRequest').map(layout.request)];
    // A wrong ACL must not end the term. The znodes stay until the roles are applied again.
    await this.write({ items, toParts: toDelete, ordered: true, skipsDenied: true }, options);
  }

  /** Leaves out the signals that have to be passed on first, so the deletion of their folder is refused with `not_empty`. */
  async #planJournalDeletes(views: readonly TaskView[], options?: RequestOptions) {
    const deletes = await planJournalDeletes(this.#target, views.filter(hasJournalZnodes), options);
    return new Map([...deletes].map(([taskId, parts]) => [taskId, parts.filter(({ path }) => !isStartSignal(path))]));
  }

  /** Requests the cancellation of tasks. An existing request is kept. */
  async requestCancels(taskIds: readonly TaskId[], options?: RequestOptions): Promise<void> {
    const toParts = (taskId: TaskId) => [{ op: 'create' as const, path: this.#layout.cancel(taskId), data: null }];
    await this.write({ items: taskIds, toParts }, options);
  }

  /** Requests the cancellation of tasks that have passed their deadline, unless their spec has been written since `version`. */
  cancelOverdue(tasks: readonly { readonly taskId: TaskId; readonly version: number }[]): Promise<Refusals> {
    const data = encodeRecord('cancellation', { reason: DEADLINE_EXCEEDED });
    const toParts = ({ taskId, version }: (typeof tasks)[number]): TransactionPart[] => [
      { op: 'check', path: this.#layout.task(taskId), version },
      { op: 'create', path: this.#layout.cancel(taskId), data },
    ];
    return this.write({ items: tasks, toParts });
  }

  /** Reads specs without their large payloads. */
  readSpecs(taskIds: readonly TaskId[]): Results<TaskSpec> {
    return readSpecOutlines(this.#target, taskIds);
  }

  /** Returns the workflows whose current run is the retry of one that ended with `undoFailed`. */
  async findRetriedOpenUndos(taskIds: readonly TaskId[]): Promise<ReadonlySet<TaskId>> {
    const znodes = (await readOutlines(this.#client, taskIds.map(this.#layout.task))).map(toZnode);
    return new Set(taskIds.filter((_, at) => decodeEarlierOutcomes(znodes[at]?.data ?? null).hadOpenUndo));
  }

  /** Returns the tasks that have joined each of these by its deduplication key. */
  readJoiners(views: readonly TaskView[]): Promise<ReadonlyMap<TaskId, readonly TaskId[]>> {
    const taskIds = views.filter(({ hasSignals }) => hasSignals).map(({ taskId }) => taskId);
    return listJoiners(this.#target, taskIds);
  }

  /** See `findFormerReaders`. */
  readFormerReaders(tasks: readonly ReadTask[]): Promise<readonly (readonly TaskId[])[]> {
    return findFormerReaders(this.#target, tasks);
  }

  /** Deletes finished tasks with all their records. A task that is no longer finished is kept. */
  async sweep(views: readonly TaskView[], options?: RequestOptions): Promise<Refusals> {
    const layout = this.#layout;
    const journals = await this.#planJournalDeletes(views, options);
    const toParts = (view: TaskView): TransactionPart[] => {
      // Delete the status last, or the task would appear to be waiting.
      const task = view.hasSpec ? [layout.task(view.taskId)] : [];
      const paths = [...task, ...leftovers(layout, view), layout.status(view.taskId)];
      return [...(journals.get(view.taskId) ?? []), ...paths.flatMap(toDelete)];
    };
    return this.write({ items: views, toParts }, options);
  }

  /** Returns the zxid up to which statuses are archived, or undefined if the namespace has no history. */
  async readArchivedZxid(): Promise<number | undefined> {
    const cursor = await readZnode(this.#client, new HistoryLayout(this.#layout.root).cursor);
    return cursor && toArchivedZxid(cursor);
  }

  /** Call before deleting tasks that history keeps, so that a submit with one of their ids asks history. */
  async raiseHorizon(taskIds: readonly TaskId[], now: number): Promise<void> {
    const items = await planHorizon(this.#client, { root: this.#layout.root, taskIds, now });
    await this.write({ items, toParts: (part) => [part] });
  }

  /** Records runs that are about to be deleted without being archived. */
  recordGap(gap: HistoryGap): Promise<void> {
    const write = async (part: TransactionPart) => {
      const [refusal] = await this.write({ items: [part], toParts: (item) => [item] });
      return refusal?.code !== 'bad_version';
    };
    return appendGap(this.#client, { root: this.#layout.root, gap, write });
  }

  /** Deletes the folders of dead workers, unless they are not empty. */
  async removeFolders(workerIds: readonly string[], options?: RequestOptions): Promise<void> {
    const refusals = await this.write({ items: workerIds.map(this.#layout.batchesOf), toParts: toDelete }, options);
    // Delete the assignment folder last, because finding it triggers the cleanup of both.
    const left = workerIds.filter((_, at) => refusals[at]?.code !== 'not_empty');
    await this.write({ items: left.map(this.#layout.assignmentsOf), toParts: toDelete }, options);
  }

  /** Reads the unread records of tasks in bulk. Large specs lose their payloads. */
  readTasks(tasks: readonly PendingTask[], options?: RequestOptions): Promise<readonly TaskRecords[]> {
    return readWaitingTasks(this.#target, tasks, options);
  }

  /** Reads the records of deduplication keys. */
  readKeys(hashes: readonly string[]): Results<UniqueRecord> {
    return readRecords(this.#client, { name: 'unique', paths: hashes.map(this.#layout.unique) });
  }

  readWorkers(workerIds: readonly string[], options?: RequestOptions): Results<WorkerRecord> {
    return readRecords(this.#client, { name: 'worker', paths: workerIds.map(this.#layout.worker) }, options);
  }

  readAssignments(keys: readonly AssignmentKey[], options?: RequestOptions): Results<Assignment> {
    return readRecords(this.#client, { name: 'assignment', paths: keys.map(this.#toAssignmentPath) }, options);
  }

  /** Reads each task's retry record; undefined if it is missing or unreadable. */
  async readRetries(taskIds: readonly TaskId[], options?: RequestOptions) {
    const paths = taskIds.map(this.#layout.retry);
    return (await readRecords(this.#client, { name: 'retry', paths }, options)).map(findValue);
  }

  /** Reads each task's cancellation request. `request` is undefined if it is missing, empty or unreadable. */
  async readCancellations(taskIds: readonly TaskId[], options?: RequestOptions) {
    return (await readAll(this.#client, taskIds.map(this.#layout.cancel), options)).map((result) => ({
      request: findRecord('cancellation', result),
      version: 'stat' in result ? result.stat.version : undefined,
    }));
  }

  /** Reads the statuses of tasks, including their parents, but without large results. */
  async readStatuses(taskIds: readonly TaskId[], options?: RequestOptions): Results<TaskStatus> {
    const statuses = await readStatusOutlines(this.#target, taskIds, options);
    const parentUnknown = taskIds.filter((_, i) => mayHideParent(statuses[i]));
    if (parentUnknown.length === 0) return statuses;
    const specs = await readSpecOutlines(this.#target, parentUnknown, options);
    const specById = new Map(specs.map((spec, i) => [parentUnknown[i], spec]));
    return statuses.map((status, i) => withParent(status, specById.get(taskIds[i])));
  }

  /** Returns the combined size of each task's spec, status, journal, signals and streams. */
  async readSizes(views: readonly TaskView[], options?: RequestOptions): Promise<readonly number[]> {
    const taskIds = views.map(({ taskId }) => taskId);
    const measure = (kind: 'task' | 'status') =>
      readDataLengths(this.#client, taskIds.map(this.#layout[kind]), options);
    const [specs, statuses] = await Promise.all([measure('task'), measure('status')]);
    const sizes = specs.map((bytes, at) => bytes + (statuses[at] ?? 0));
    await eachLimited(views.entries(), READS_IN_FLIGHT, async ([at, view]) => {
      if (hasJournalZnodes(view))
        sizes[at] = (sizes[at] ?? 0) + (await measureJournal(this.#target, view.taskId, options));
    });
    return sizes;
  }

  /** Sets the data of a znode behind the fence, and creates the znode if it is missing. */
  async put(path: string, data: Buffer | null): Promise<void> {
    const toParts = (op: 'setData' | 'create') => [{ op, path, data }];
    const [refusal] = await this.write({ items: ['setData'], toParts });
    if (refusal !== undefined) await this.write({ items: ['create'], toParts });
  }

  /** Writes arbitrary items behind the fence, and returns each one's refusal, if any. */
  write<T>(batch: Omit<MultiWrite<T>, 'prefix' | 'suffix'>, options?: RequestOptions): Promise<Refusals> {
    return this.#fenced(() => writeMulti(this.#client, { ...batch, prefix: this.#fence }, options));
  }

  readonly #toAssignmentPath = ({ workerId, taskId }: AssignmentKey) => this.#layout.assignment(workerId, taskId);

  async #fenced(write: () => Promise<Refusals>): Promise<Refusals> {
    try {
      return await write();
    } catch (error) {
      const isFence = failedMultiPart(error)?.failedPart === 0 && codeOf(error) === 'bad_version';
      throw isFence ? new TaskStoreError({ code: 'deposed', epoch: this.epoch }, { cause: error }) : error;
    }
  }
}

function toDelete(path: string): readonly TransactionPart[] {
  return [{ op: 'delete', path }];
}

/**
 * A worker records the host and the parent in a status. A status written without a worker, and some stored ones, lack the parent, which is then only in the spec.
 */
function mayHideParent(status: RecordResult<TaskStatus> | undefined): boolean {
  if (status?.kind !== 'found' || status.value.parent !== undefined) return false;
  return status.value.host === undefined || status.value.outcome === 'lost';
}

function withParent(
  status: RecordResult<TaskStatus>,
  spec: RecordResult<TaskSpec> | undefined,
): RecordResult<TaskStatus> {
  if (status.kind !== 'found' || spec?.kind !== 'found' || spec.value.parent === undefined) return status;
  return { ...status, value: { ...status.value, parent: spec.value.parent } };
}

/** Returns the optional `cancellation` field of a record. */
export function cancellationField(cancellation: Cancellation | undefined): { readonly cancellation?: Cancellation } {
  return cancellation === undefined ? {} : { cancellation };
}

function hasJournalZnodes({ hasJournal, hasSignals, hasStreams }: TaskView): boolean {
  return hasJournal || hasSignals || hasStreams;
}

function leftovers(
  layout: Layout,
  { taskId, workerId, retried, cancelRequested, hasCheckpoint }: TaskView,
): readonly string[] {
  const paths: string[] = [];
  if (workerId !== undefined) paths.push(layout.assignment(workerId, taskId));
  if (retried) paths.push(layout.retry(taskId));
  if (cancelRequested) paths.push(layout.cancel(taskId));
  if (hasCheckpoint) paths.push(layout.checkpoint(taskId));
  return paths;
}
