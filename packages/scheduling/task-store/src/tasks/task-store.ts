import type { Coordination, ReadManyOptions, RequestOptions, Znode } from '@reeve/client';
import {
  type Assignment,
  decodeRetried,
  hasSerialKey,
  isTaskId,
  Layout,
  type LinkedTask,
  newTaskParts,
  type PastAttempt,
  type Progress,
  type ProgressRecord,
  pastAttempts,
  type RecordPage,
  type Retried,
  type RetryRecord,
  type RunningStep,
  type TaskId,
  type TaskSpec,
  type TaskStatus,
  toPagePart,
} from '@reeve/tasks';
import { toFenceParts } from '../families/record-pages.ts';
import { writeMulti } from '../multi-write.ts';
import { findBatched } from '../primary/batch-store.ts';
import { readSpecOutlines, readStatusOutlines } from '../reads/read-pages.ts';
import {
  findRecord,
  type Results,
  readAll,
  readRecords,
  requireReadable,
  toRecordResult,
  toSpecResult,
  toZnode,
  unwrapRecord,
} from '../reads/read-records.ts';
import { BYTES_PER_READ } from '../reads/read-sizes.ts';
import { TaskStoreError } from '../task-store-error.ts';
import { StreamStore } from '../workers/stream-store.ts';
import { specBytes } from './spec-bytes.ts';

/** The full state of one task. */
export interface TaskDescription {
  readonly taskId: TaskId;
  readonly state: 'waiting' | 'running' | TaskStatus['outcome'];
  readonly spec: TaskSpec;
  /** Present once it has finished. */
  readonly status?: TaskStatus;
  /** Present while it runs: its worker, start time on the coordinators' clock, and fencing token. */
  readonly assignment?: Assignment & { readonly workerId: string; readonly since: number; readonly fence: number };
  /** The progress that its handler last reported. */
  readonly progress?: Progress;
  /** Up to ten steps of its durable handler that have been running for two seconds or more. It may lag by a second. */
  readonly runningSteps?: readonly RunningStep[];
  /** The state that its handler last passed to `context.publish()`. It is not archived. */
  readonly published?: unknown;
  /** Present once its handler has written to a stream or published a state. */
  readonly hasStreams?: true;
  /** The retry record of earlier attempts. */
  readonly retry?: RetryRecord;
  /** The most recent finished attempts, oldest first. */
  readonly attempts: readonly PastAttempt[];
  /** Present if cancellation was requested and it has not finished yet. */
  readonly cancel?: 'requested';
  /** The last manual retry, if any. */
  readonly retried?: Retried;
}

/** A task to submit, with the result of `specBytes`. */
export interface EncodedTask extends LinkedTask {
  readonly data: Buffer;
}

/** The client's view of tasks: submits and reads them. Independent of masters and workers. */
export class TaskStore {
  readonly #client: Coordination;
  readonly #layout: Layout;

  constructor(client: Coordination, layout: Layout = new Layout()) {
    this.#client = client;
    this.#layout = layout;
  }

  /**
   * Submits tasks durably, and returns the ids that already existed. Idempotent: after an unknown outcome, call it
   * again with the same ids. Rejects with a `TaskStoreError`; an invalid spec is rejected before anything is written.
   */
  async submit(tasks: readonly (LinkedTask | EncodedTask)[], options?: RequestOptions): Promise<readonly TaskId[]> {
    const items = tasks.map(toEncodedTask);
    const ordered = tasks.some(({ spec }) => hasSerialKey(spec));
    const toParts = (item: EncodedTask) => [
      ...newTaskParts(this.#layout, item, item.data),
      ...(item.page ? [toPagePart(item.page)] : []),
    ];
    const refusals = await writeMulti(this.#client, { items, toParts, ordered, prefix: toFenceParts(items) }, options);
    if (refusals.some((refusal, at) => refusal?.part === 1 && items[at]?.spec.notify !== undefined))
      throw new TaskStoreError({ code: 'notices_missing', root: this.#layout.root });
    if (refusals.some((refusal) => refusal !== undefined && refusal.code !== 'node_exists'))
      throw new TaskStoreError({ code: 'not_initialised', root: this.#layout.root });
    return items.flatMap(({ taskId }, at) => (refusals[at] === undefined ? [] : [taskId]));
  }

  /** Submits all of the tasks or none. Rejects with the client's error, for example if one of the ids exists. */
  async submitAtomically(tasks: readonly EncodedTask[], options?: RequestOptions): Promise<void> {
    const parts = tasks.map(toEncodedTask).flatMap((task) => newTaskParts(this.#layout, task, task.data));
    await this.#client.multi([...toFenceParts(tasks), ...parts, ...mergePages(tasks).map(toPagePart)], options);
  }

  /**
   * Returns the full state of a task, or undefined if it does not exist. A finished task is read atomically. The
   * assignment, retry record and progress of an unfinished one may be newer than its spec.
   */
  async describe(taskId: TaskId, options?: RequestOptions): Promise<TaskDescription | undefined> {
    if (!isTaskId(taskId)) return undefined;
    const layout = this.#layout;
    const paths = [layout.task(taskId), layout.status(taskId), layout.retry(taskId), layout.cancel(taskId)];
    const streams = new StreamStore(layout, taskId);
    const streamPaths = [streams.headPath, streams.statePath];
    const [task, status, retry, cancel, head, state] = await readAll(this.#client, [...paths, ...streamPaths], options);
    const spec = unwrapRecord(toSpecResult(task));
    if (spec === undefined) return undefined;
    const final = unwrapRecord(toRecordResult('status', status));
    const assignment = final === undefined ? await this.#findAssignment(taskId, options) : undefined;
    // An attempt that has ended between the two reads has left a status, or a retry record such as that of a suspension.
    const [lateStatus, lateRetry] =
      (final ?? assignment) === undefined
        ? await readAll(this.#client, [layout.status(taskId), layout.retry(taskId)], options)
        : [];
    // The spec and the streams may have changed before the task finished.
    if (lateStatus?.ok) return this.describe(taskId, options);
    const record = unwrapRecord(toRecordResult('retry', lateRetry?.ok ? lateRetry : retry));
    const retried = decodeRetried(toZnode(task)?.data ?? null);
    const known = {
      taskId,
      spec,
      ...(record && { retry: record }),
      ...(retried && { retried: toShownRetry(retried) }),
      attempts: pastAttempts({ retry: record }),
    };
    const published = streams.toHead(head)?.head.submittedAt === spec.submittedAt && {
      hasStreams: true as const,
      ...(state?.ok === true && { published: streams.toState(state) }),
    };
    if (final !== undefined) {
      const attempts = pastAttempts({ status: final, retry: record });
      return { ...known, ...published, state: final.outcome, status: final, attempts };
    }
    const [reported] = assignment === undefined ? [] : await this.readProgress([assignment.workerId], options);
    const progress = reported?.tasks[taskId] ?? record?.progress;
    const runningSteps = reported?.steps?.[taskId];
    return {
      ...known,
      ...(progress && { progress }),
      ...(runningSteps && { runningSteps }),
      ...published,
      state: assignment === undefined ? 'waiting' : 'running',
      ...(assignment && { assignment }),
      ...(cancel?.ok === true && { cancel: 'requested' as const }),
    };
  }

  /** Returns the state that `describe` would report, or undefined if the task has finished. */
  async readOpenState(taskId: TaskId, options?: RequestOptions): Promise<'waiting' | 'running' | undefined> {
    if ((await this.#findAssignment(taskId, options)) !== undefined) return 'running';
    return (await this.#client.exists(this.#layout.status(taskId), options)) === undefined ? 'waiting' : undefined;
  }

  async readSpecs(taskIds: readonly TaskId[], options?: RequestOptions): Results<TaskSpec> {
    return (await readAll(this.#client, taskIds.map(this.#layout.task), options)).map(toSpecResult);
  }

  /** Like `readSpecs`, without large payloads; see `readOutlines`. */
  readSpecOutlines(taskIds: readonly TaskId[], options?: RequestOptions): Results<TaskSpec> {
    return readSpecOutlines({ client: this.#client, layout: this.#layout }, taskIds, options);
  }

  /** Like `readStatuses`, without large results. */
  readStatusOutlines(taskIds: readonly TaskId[], options?: RequestOptions): Results<TaskStatus> {
    return readStatusOutlines({ client: this.#client, layout: this.#layout }, taskIds, options);
  }

  /** Reads the final status of each task. It is missing while the task is unfinished. */
  readStatuses(taskIds: readonly TaskId[], options?: ReadManyOptions): Results<TaskStatus> {
    return readRecords(this.#client, { name: 'status', paths: taskIds.map(this.#layout.status) }, options);
  }

  /** Like `readStatuses`, but only for as many of the first tasks as fit into about 1 MiB, and at least one. */
  readFirstStatuses(taskIds: readonly TaskId[], options?: RequestOptions): Results<TaskStatus> {
    return this.readStatuses(taskIds, { ...options, bytesMax: BYTES_PER_READ });
  }

  /** Reads the retry record of each task. It is missing if there was no earlier attempt. */
  readRetries(taskIds: readonly TaskId[], options?: RequestOptions): Results<RetryRecord> {
    return readRecords(this.#client, { name: 'retry', paths: taskIds.map(this.#layout.retry) }, options);
  }

  /** Reads the progress records of workers. Progress is only a hint, so an unreadable record counts as empty. */
  async readProgress(workerIds: readonly string[], options?: RequestOptions): Promise<readonly ProgressRecord[]> {
    const results = await readAll(this.#client, workerIds.map(this.#layout.progressOf), options);
    return results.map((result) => findRecord('progress', result) ?? { tasks: {} });
  }

  async #findAssignment(taskId: TaskId, options?: RequestOptions): Promise<TaskDescription['assignment']> {
    // A lost worker's tasks count as waiting, even before a primary has noticed.
    const living = await this.#client.getChildren(this.#layout.workers, options);
    const findOwn = () => this.#findOwnAssignment(taskId, living, options);
    const target = { client: this.#client, layout: this.#layout };
    const found = (await findOwn()) ?? (await findBatched(target, { taskId, living }, options));
    // The batch may have been dissolved into assignments between the two reads.
    return found ?? findOwn();
  }

  async #findOwnAssignment(
    taskId: TaskId,
    workerIds: readonly string[],
    options?: RequestOptions,
  ): Promise<TaskDescription['assignment']> {
    const paths = workerIds.map((workerId) => this.#layout.assignment(workerId, taskId));
    for (const [i, result] of (await readAll(this.#client, paths, options)).entries()) {
      const found = requireReadable('assignment', result);
      if (found) return { ...found.value, workerId: workerIds[i] as string, since: found.ctime, fence: found.czxid };
    }
    return undefined;
  }
}

function toEncodedTask(task: LinkedTask | EncodedTask): EncodedTask {
  const { taskId, spec } = task;
  if (!isTaskId(taskId)) throw new TaskStoreError({ code: 'task_id_invalid', taskId });
  return 'data' in task ? task : { taskId, spec, page: task.page, data: specBytes(taskId, spec) };
}

/** The children that a parent submits together share one page. */
function mergePages(tasks: readonly LinkedTask[]): readonly RecordPage[] {
  const pages = tasks.flatMap(({ page }) => page ?? []);
  return [...Map.groupBy(pages, ({ folder }) => folder).values()].map((some) => ({
    ...(some[0] as RecordPage),
    entries: some.flatMap(({ entries }) => entries),
  }));
}

/** Decodes a final status delivered in a watch event. Returns undefined if it must be read. */
export function decodeStatusEvent(content: Znode): TaskStatus | undefined {
  return findRecord('status', { ok: true, ...content });
}

/** Leaves out the plan, which only the next run needs. */
function toShownRetry({ cuts: _, flags: __, childRun: ___, askedBefore: ____, ...shown }: Retried): Retried {
  return shown;
}
