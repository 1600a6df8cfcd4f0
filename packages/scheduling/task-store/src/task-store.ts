import type { Coordination, RequestOptions, Znode } from '@reeve/client';
import type {
  Assignment,
  NewTask,
  PastAttempt,
  Progress,
  ProgressRecord,
  RetryRecord,
  TaskId,
  TaskSpec,
  TaskStatus,
} from '@reeve/tasks';
import {
  decodeAssignment,
  decodeProgress,
  decodeRetried,
  decodeRetry,
  decodeStatus,
  hasSerialKey,
  isTaskId,
  Layout,
  newTaskParts,
  pastAttempts,
  type RecordResult,
  type Refusal,
  type Retried,
} from '@reeve/tasks';
import { findBatched } from './batch-store.ts';
import { writeMulti } from './multi-write.ts';
import { readAll, toRecordResult, toSpecResult } from './read-records.ts';
import { specBytes } from './spec-bytes.ts';
import { TaskStoreError } from './task-store-error.ts';

/** All that is known of one task. */
export interface TaskDescription {
  readonly taskId: TaskId;
  readonly state: 'waiting' | 'running' | TaskStatus['outcome'];
  readonly spec: TaskSpec;
  /** Present when it is finished. */
  readonly status?: TaskStatus;
  /** Present while it runs: who is on it since when (the engine's clock), with which fencing token. */
  readonly assignment?: Assignment & { readonly workerId: string; readonly since: number; readonly fence: number };
  /** How far it is, where its handler says so. */
  readonly progress?: Progress;
  /** What earlier attempts left behind. */
  readonly retry?: RetryRecord;
  /** The last attempts that are over, the oldest first. */
  readonly attempts: readonly PastAttempt[];
  /** Present when somebody wants it cancelled and it has not ended yet. */
  readonly cancel?: 'requested';
  /** Present when somebody had it run again after it was finished: the last time. */
  readonly retried?: Retried;
}

/** Tasks as znodes, for whoever asks for them: submit, look, cancel, redrive. Knows no master and no worker. */
export class TaskStore {
  readonly #client: Coordination;
  readonly #layout: Layout;

  constructor(client: Coordination, layout: Layout = new Layout()) {
    this.#client = client;
    this.#layout = layout;
  }

  /**
   * Submits tasks; when it resolves each of them will be done. Idempotent: a task whose id is there already counts as
   * submitted, so after an unknown outcome call again with the same ids. Gives those that were there. Rejects with a
   * `TaskStoreError`, before anything is written where a specification cannot be stored.
   */
  async submit(tasks: readonly NewTask[], options?: RequestOptions): Promise<readonly TaskId[]> {
    const items = tasks.map(({ taskId, spec }) => ({ taskId: checkedId(taskId), spec, data: specBytes(taskId, spec) }));
    const ordered = tasks.some(({ spec }) => hasSerialKey(spec));
    const partsOf = (item: NewTask & { data: Buffer }) => newTaskParts(this.#layout, item, item.data);
    const refusals = await writeMulti(this.#client, { items, partsOf, ordered }, options);
    if (refusals.some((refusal) => refusal?.part === 1))
      throw new TaskStoreError({ code: 'notices_missing', root: this.#layout.root });
    this.#checkFolders(refusals);
    return items.flatMap(({ taskId }, at) => (refusals[at] === undefined ? [] : [taskId]));
  }

  /** All that is known of a task, undefined when there is none of that id. Reads more than once: while it changes, what is said of it may be of two moments. */
  async describe(taskId: TaskId, options?: RequestOptions): Promise<TaskDescription | undefined> {
    if (!isTaskId(taskId)) return undefined;
    const layout = this.#layout;
    const paths = [layout.task(taskId), layout.status(taskId), layout.retry(taskId), layout.cancel(taskId)];
    const [task, status, retry, cancel] = await readAll(this.#client, paths, options);
    const spec = value(toSpecResult(task));
    if (spec === undefined) return undefined;
    const record = value(toRecordResult('retry', retry, decodeRetry));
    const retried = task !== undefined && 'data' in task ? decodeRetried(task.data) : undefined;
    const known = {
      taskId,
      spec,
      ...(record && { retry: record }),
      ...(retried && { retried }),
      attempts: pastAttempts({ retry: record }),
    };
    const first = value(toRecordResult('status', status, decodeStatus));
    const assignment = first === undefined ? await this.#findAssignment(taskId, options) : undefined;
    // No longer assigned may mean that it has finished since.
    const final = first ?? (assignment === undefined ? await this.#readStatus(taskId, options) : undefined);
    if (final !== undefined)
      return {
        ...known,
        state: final.outcome,
        status: final,
        attempts: pastAttempts({ status: final, retry: record }),
      };
    const [told] = assignment === undefined ? [] : await this.readProgress([assignment.workerId], options);
    const progress = told?.tasks[taskId];
    return {
      ...known,
      ...(progress && { progress }),
      state: assignment === undefined ? 'waiting' : 'running',
      ...(assignment && { assignment }),
      ...(cancel?.ok === true && { cancel: 'requested' as const }),
    };
  }

  /** What was asked, for each of `taskIds`. */
  async readSpecs(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly RecordResult<TaskSpec>[]> {
    const paths = taskIds.map((taskId) => this.#layout.task(taskId));
    return (await readAll(this.#client, paths, options)).map((result) => toSpecResult(result));
  }

  /** What has come of each of `taskIds`: missing while it is not finished. */
  async readStatuses(
    taskIds: readonly TaskId[],
    options?: RequestOptions,
  ): Promise<readonly RecordResult<TaskStatus>[]> {
    const paths = taskIds.map((taskId) => this.#layout.status(taskId));
    return (await readAll(this.#client, paths, options)).map((result) =>
      toRecordResult('status', result, decodeStatus),
    );
  }

  /** What earlier attempts of each of `taskIds` left behind: missing where there were none. */
  async readRetries(
    taskIds: readonly TaskId[],
    options?: RequestOptions,
  ): Promise<readonly RecordResult<RetryRecord>[]> {
    const paths = taskIds.map((taskId) => this.#layout.retry(taskId));
    return (await readAll(this.#client, paths, options)).map((result) => toRecordResult('retry', result, decodeRetry));
  }

  /** How far the tasks of workers are. It is no more than a hint: what cannot be read says nothing. */
  async readProgress(workerIds: readonly string[], options?: RequestOptions): Promise<readonly ProgressRecord[]> {
    const paths = workerIds.map((workerId) => this.#layout.progressOf(workerId));
    return (await readAll(this.#client, paths, options)).map((result) => {
      const found = toRecordResult('progress', result, decodeProgress);
      return found.kind === 'found' ? found.value : { tasks: {} };
    });
  }

  async #readStatus(taskId: TaskId, options?: RequestOptions): Promise<TaskStatus | undefined> {
    const [found] = await this.readStatuses([taskId], options);
    return found === undefined ? undefined : value(found);
  }

  #checkFolders(refusals: readonly (Refusal | undefined)[]): void {
    if (refusals.every((refusal) => refusal === undefined || refusal.code === 'node_exists')) return;
    throw new TaskStoreError({ code: 'not_initialised', root: this.#layout.root });
  }

  async #findAssignment(taskId: TaskId, options?: RequestOptions): Promise<TaskDescription['assignment']> {
    // What a lost worker had waits again, even if no primary has taken note of it yet.
    const living = await this.#client.getChildren(this.#layout.workers, options);
    const findOwn = () => this.#findOwnAssignment(taskId, living, options);
    const sought = { layout: this.#layout, taskId, living };
    const found = (await findOwn()) ?? (await findBatched(this.#client, sought, options));
    // Between the two, assignments may have been made of its batch.
    return found ?? findOwn();
  }

  async #findOwnAssignment(
    taskId: TaskId,
    workerIds: readonly string[],
    options?: RequestOptions,
  ): Promise<TaskDescription['assignment']> {
    const paths = workerIds.map((workerId) => this.#layout.assignment(workerId, taskId));
    for (const [i, result] of (await readAll(this.#client, paths, options)).entries()) {
      const found = toRecordResult('assignment', result, decodeAssignment);
      if (found.kind === 'missing') continue;
      if (found.kind === 'unreadable') throw found.error;
      return { ...found.value, workerId: workerIds[i] as string, since: found.ctime, fence: found.czxid };
    }
    return undefined;
  }
}

function checkedId(taskId: TaskId): TaskId {
  if (!isTaskId(taskId)) throw new TaskStoreError({ code: 'task_id_invalid', taskId });
  return taskId;
}

function value<T>(found: RecordResult<T>): T | undefined {
  if (found.kind === 'unreadable') throw found.error;
  return found.kind === 'found' ? found.value : undefined;
}

/** A final status by its content, which came with the news of it; undefined where it must be asked for. */
export function decodeStatusEvent(content: Znode): TaskStatus | undefined {
  const found = toRecordResult('status', { ok: true, ...content }, decodeStatus);
  return found.kind === 'found' ? found.value : undefined;
}
