import { codeOf, eachLimited } from '@reeve/base';
import type { Coordination, RequestOptions, TransactionPart } from '@reeve/client';
import type { Decision, PendingTask, TaskRecords, TaskView } from '@reeve/scheduler';
import type {
  Assignment,
  Cancellation,
  CancellationRequest,
  Layout,
  PrimaryRecord,
  RetryRecord,
  TaskId,
  TaskSpec,
  TaskStatus,
  WorkerRecord,
} from '@reeve/tasks';
import {
  decodeAssignment,
  decodeCancellation,
  decodeRetry,
  decodeStatus,
  decodeWorker,
  encodeAssignment,
  encodePrimary,
  encodeStatus,
  type RecordResult,
  type Refusal,
} from '@reeve/tasks';
import { type OwnedCompletion, writeCompletions } from './completion-store.ts';
import { failedMultiPart, type MultiWrite, writeMulti } from './multi-write.ts';
import { readAll, toRecordResult, toSpecResult } from './read-records.ts';
import type { SpecCache } from './spec-cache.ts';
import { TaskStoreError } from './task-store-error.ts';

/** What a master needs to take over. */
export interface TakeOverOptions {
  readonly layout: Layout;
  readonly record: PrimaryRecord;
  /** Its own candidate: an ephemeral that must still be there, so that only a living master takes over. */
  readonly candidatePath: string;
}

/** An assignment, by its worker and task. */
export interface AssignmentKey {
  readonly taskId: TaskId;
  readonly workerId: string;
}

/** How a task that waits is to end. */
export interface WaitingCompletion {
  readonly taskId: TaskId;
  readonly status: TaskStatus;
  /** Whether somebody wished it cancelled. */
  readonly wish: 'there' | 'none';
}

/** Single reads under way together. */
const READS_IN_FLIGHT = 64;

/** How often a wish to cancel is written into an assignment that somebody else writes at the same time. */
const RELAY_TRIES = 3;

type Refusals = readonly (Refusal | undefined)[];

/**
 * What a primary reads and writes. Each of its writes is a multi that begins with a check of the version of
 * `/reeve/primary` (invariant I2): once another master has taken over, all of them reject with `deposed`.
 */
export class PrimaryStore {
  readonly #client: Coordination;
  readonly #layout: Layout;
  readonly #fence: readonly TransactionPart[];
  /** The version of `/reeve/primary` since this master took over. */
  readonly epoch: number;
  /** When it took over, by the coordinators' clock. */
  readonly since: number;

  private constructor(client: Coordination, layout: Layout, { epoch, since }: Pick<PrimaryStore, 'epoch' | 'since'>) {
    this.#client = client;
    this.#layout = layout;
    this.epoch = epoch;
    this.since = since;
    this.#fence = [{ op: 'check', path: layout.primary, version: epoch }];
  }

  /**
   * Begins a term: from now on no write of an earlier term takes effect, not even one of this master that is still under
   * way. When it resolves, all that was written before has been seen by the watches of the same client.
   */
  static async takeOver(
    client: Coordination,
    { layout, record, candidatePath }: TakeOverOptions,
  ): Promise<PrimaryStore> {
    const results = await client.multi([
      { op: 'check', path: candidatePath },
      { op: 'setData', path: layout.primary, data: encodePrimary(record) },
    ]);
    const stat = results[1]?.stat;
    if (stat === undefined) throw new TaskStoreError({ code: 'not_initialised', root: layout.root });
    return new PrimaryStore(client, layout, { epoch: stat.version, since: stat.mtime });
  }

  /**
   * Assigns tasks. A refusal means that the worker is gone or the task is assigned already; of its second part, that the
   * task is no longer marked as given to nobody: another with the same unique key may have taken its place. What is known
   * of `specs` goes along.
   */
  assign(decisions: readonly Decision[], options?: RequestOptions & { readonly specs?: SpecCache }): Promise<Refusals> {
    const partsOf = ({ taskId, workerId, assignment, unstarted }: Decision): TransactionPart[] => [
      {
        op: 'create',
        path: this.#layout.assignment(workerId, taskId),
        data: encodeAssignment(assignment, options?.specs?.of(taskId)),
      },
      ...(unstarted === undefined ? [] : [{ op: 'delete' as const, path: this.#layout.unstarted(unstarted, taskId) }]),
    ];
    return this.write({ items: decisions, partsOf }, options);
  }

  /** Ends attempts on behalf of workers that are gone. `provesGone` says which refusals mean that it comes too late. */
  async end(endings: readonly OwnedCompletion[], options?: RequestOptions): Promise<Refusals> {
    const batch = { layout: this.#layout, endings, prefix: this.#fence };
    return this.#fenced(() => writeCompletions(this.#client, batch, options));
  }

  /** Takes assignments back that were never started: their tasks wait again, as if nothing had been. */
  async takeBack(keys: readonly AssignmentKey[], options?: RequestOptions): Promise<void> {
    const partsOf = ({ workerId, taskId }: AssignmentKey) => [
      { op: 'delete' as const, path: this.#layout.assignment(workerId, taskId) },
    ];
    await this.write({ items: keys, partsOf }, options);
  }

  /** Ends tasks that wait, such as cancelled ones. The wish to cancel goes with it where `wish` says that there is one. */
  endWaiting(tasks: readonly WaitingCompletion[], options?: RequestOptions): Promise<Refusals> {
    const layout = this.#layout;
    const partsOf = ({ taskId, status, wish }: WaitingCompletion): TransactionPart[] => [
      { op: 'create', path: layout.status(taskId), data: encodeStatus(status) },
      ...(wish === 'there' ? [{ op: 'delete' as const, path: layout.cancel(taskId) }] : []),
    ];
    return this.write({ items: tasks, partsOf }, options);
  }

  /** Tells workers that their attempts are to end as cancelled: they see a `data_changed`. */
  async relayCancels(keys: readonly AssignmentKey[], options?: RequestOptions): Promise<void> {
    let left = keys;
    // Its worker may have announced a start meanwhile, once.
    for (let tries = 0; left.length > 0 && tries < RELAY_TRIES; tries += 1) left = await this.#relay(left, options);
  }

  /** Gives those whose assignment was written by somebody else meanwhile. */
  async #relay(keys: readonly AssignmentKey[], options?: RequestOptions): Promise<readonly AssignmentKey[]> {
    const found = await this.readAssignments(keys, options);
    const wishes = await this.readCancellations(
      keys.map(({ taskId }) => taskId),
      options,
    );
    const open: Relay[] = [];
    for (const [i, key] of keys.entries()) {
      const read = found[i];
      if (read?.kind !== 'found' || read.value.cancel === 'requested') continue;
      const data = encodeAssignment({ ...read.value, cancel: 'requested', ...cancellationField(wishes[i]) });
      open.push({ key, path: this.#layout.assignment(key.workerId, key.taskId), data, version: read.version });
    }
    const partsOf = ({ key, path, data, version }: Relay): TransactionPart[] => [
      // A manual retry deletes the request with the run that it was meant for.
      { op: 'check', path: this.#layout.cancel(key.taskId) },
      { op: 'setData', path, data, version },
    ];
    const refusals = await this.write({ items: open, partsOf }, options);
    return open.filter((_, i) => refusals[i]?.code === 'bad_version').map(({ key }) => key);
  }

  /** Deletes the assignments, retry records, checkpoints and cancellation requests of tasks that are finished or deleted. */
  async tidy(views: readonly TaskView[], options?: RequestOptions): Promise<void> {
    const layout = this.#layout;
    const items = views.flatMap((view): TransactionPart[][] => {
      if (view.phase !== 'finished' && view.phase !== 'absent') return [];
      // Once a manual retry has deleted the status, these paths belong to the new run.
      const guard = view.finished ? [{ op: 'check' as const, path: layout.status(view.taskId) }] : [];
      return leftovers(layout, view).map((path) => [...guard, { op: 'delete', path }]);
    });
    await this.write({ items, partsOf: (parts) => parts }, options);
  }

  /** Requests the cancellation of tasks. A request that exists already stays. */
  async requestCancels(taskIds: readonly TaskId[], options?: RequestOptions): Promise<void> {
    const partsOf = (taskId: TaskId) => [{ op: 'create' as const, path: this.#layout.cancel(taskId), data: null }];
    await this.write({ items: taskIds, partsOf }, options);
  }

  /** Deletes finished tasks with all that belongs to them. One that is no longer finished stays. */
  sweep(views: readonly TaskView[], options?: RequestOptions): Promise<Refusals> {
    const layout = this.#layout;
    const partsOf = (view: TaskView): TransactionPart[] => {
      // The status goes last: without it the task would be taken for one that waits.
      const task = view.asked ? [layout.task(view.taskId)] : [];
      const paths = [...task, ...leftovers(layout, view), layout.status(view.taskId)];
      return paths.map((path) => ({ op: 'delete', path }));
    };
    return this.write({ items: views, partsOf }, options);
  }

  /** Removes the folders of workers that are gone; one that is not empty stays. */
  async removeFolders(workerIds: readonly string[], options?: RequestOptions): Promise<void> {
    const partsOf = (path: string) => [{ op: 'delete' as const, path }];
    const batches = workerIds.map((workerId) => this.#layout.batchesOf(workerId));
    const refusals = await this.write({ items: batches, partsOf }, options);
    // The other folder goes last: whoever finds it looks for both.
    const left = workerIds.filter((_, at) => refusals[at]?.code !== 'not_empty');
    await this.write({ items: left.map((workerId) => this.#layout.assignmentsOf(workerId)), partsOf }, options);
  }

  /** Reads what placement needs of waiting tasks, in one go. */
  async readTasks(tasks: readonly PendingTask[], options?: RequestOptions): Promise<readonly TaskRecords[]> {
    // Until the answers come, attempts end and tasks are forgotten: what is unread of them then is another matter.
    const asked = tasks.map(({ taskId, requirements, retryUnread }) => ({
      spec: requirements === undefined ? [this.#layout.task(taskId)] : [],
      retry: retryUnread ? [this.#layout.retry(taskId)] : [],
    }));
    const paths = asked.flatMap(({ spec, retry }) => [...spec, ...retry]);
    const results = await readAll(this.#client, paths, options);
    let at = 0;
    return asked.map(({ spec, retry }) => ({
      ...(spec.length > 0 && { spec: toSpecResult(results[at++]) }),
      ...(retry.length > 0 && { retry: toRecordResult('retry', results[at++], decodeRetry) }),
    }));
  }

  async readWorkers(
    workerIds: readonly string[],
    options?: RequestOptions,
  ): Promise<readonly RecordResult<WorkerRecord>[]> {
    const results = await readAll(
      this.#client,
      workerIds.map((workerId) => this.#layout.worker(workerId)),
      options,
    );
    return results.map((result) => toRecordResult('worker', result, decodeWorker));
  }

  async readAssignments(
    keys: readonly AssignmentKey[],
    options?: RequestOptions,
  ): Promise<readonly RecordResult<Assignment>[]> {
    const paths = keys.map(({ workerId, taskId }) => this.#layout.assignment(workerId, taskId));
    const results = await readAll(this.#client, paths, options);
    return results.map((result) => toRecordResult('assignment', result, decodeAssignment));
  }

  /** The retry record of each task; undefined where it is missing or unreadable. */
  async readRetries(
    taskIds: readonly TaskId[],
    options?: RequestOptions,
  ): Promise<readonly (RetryRecord | undefined)[]> {
    const paths = taskIds.map((taskId) => this.#layout.retry(taskId));
    return (await readAll(this.#client, paths, options)).map((result) => {
      const retry = toRecordResult('retry', result, decodeRetry);
      return retry.kind === 'found' ? retry.value : undefined;
    });
  }

  /** Who wants these tasks cancelled; undefined where that was not said. */
  async readCancellations(
    taskIds: readonly TaskId[],
    options?: RequestOptions,
  ): Promise<readonly (CancellationRequest | undefined)[]> {
    const paths = taskIds.map((taskId) => this.#layout.cancel(taskId));
    return (await readAll(this.#client, paths, options)).map((result) => {
      const wish = toRecordResult('cancellation', result, decodeCancellation);
      return wish.kind === 'found' ? wish.value : undefined;
    });
  }

  /** What has come of tasks, and whose children they are. */
  async readStatuses(
    taskIds: readonly TaskId[],
    options?: RequestOptions,
  ): Promise<readonly RecordResult<TaskStatus>[]> {
    const read = (paths: readonly string[]) => readAll(this.#client, paths, options);
    const found = await read(taskIds.map((taskId) => this.#layout.status(taskId)));
    const statuses = found.map((result) => toRecordResult('status', result, decodeStatus));
    const untold = taskIds.filter((_, i) => mayHideParent(statuses[i]));
    if (untold.length === 0) return statuses;
    const specs = await read(untold.map((taskId) => this.#layout.task(taskId)));
    const specOf = new Map(specs.map((result, i) => [untold[i], toSpecResult(result)]));
    return statuses.map((status, i) => withParent(status, specOf.get(taskIds[i])));
  }

  /** How many bytes the specification and the status of each task have. */
  async readSizes(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly number[]> {
    const sizes = taskIds.map(() => 0);
    await eachLimited(taskIds.entries(), READS_IN_FLIGHT, async ([i, taskId]) => {
      const paths = [this.#layout.task(taskId), this.#layout.status(taskId)];
      const stats = await Promise.all(paths.map((path) => this.#client.exists(path, options)));
      sizes[i] = stats.reduce((sum, stat) => sum + (stat?.dataLength ?? 0), 0);
    });
    return sizes;
  }

  /** Writes items of any kind, fenced. Says of each whether it was refused. */
  write<T>(batch: Omit<MultiWrite<T>, 'prefix'>, options?: RequestOptions): Promise<Refusals> {
    return this.#fenced(() => writeMulti(this.#client, { ...batch, prefix: this.#fence }, options));
  }

  async #fenced(write: () => Promise<Refusals>): Promise<Refusals> {
    try {
      return await write();
    } catch (error) {
      const isFence = failedMultiPart(error)?.failedPart === 0 && codeOf(error) === 'bad_version';
      throw isFence ? new TaskStoreError({ code: 'deposed', epoch: this.epoch }, { cause: error }) : error;
    }
  }
}

type Relay = { readonly key: AssignmentKey; readonly path: string; readonly data: Buffer; readonly version: number };

/**
 * A worker says with the end of a task on which host it was, and whose child. Who ends one without a worker does not know the
 * latter, nor did workers of earlier releases: only the specification tells.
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

/** The field that says so, in records. */
export function cancellationField(cancellation: Cancellation | undefined): { readonly cancellation?: Cancellation } {
  return cancellation === undefined ? {} : { cancellation };
}

function leftovers(layout: Layout, { taskId, workerId, retried, cancelWanted, saved }: TaskView): readonly string[] {
  const paths: string[] = [];
  if (workerId !== undefined) paths.push(layout.assignment(workerId, taskId));
  if (retried) paths.push(layout.retry(taskId));
  if (cancelWanted) paths.push(layout.cancel(taskId));
  if (saved) paths.push(layout.checkpoint(taskId));
  return paths;
}
