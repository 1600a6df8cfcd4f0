import type { Coordination, ReadResult, RequestOptions, TransactionPart, Znode } from '@reeve/client';
import {
  type Assignment,
  type Cancellation,
  type CheckpointRecord,
  type Completion,
  type Declarations,
  encodeAssignment,
  encodeRecord,
  encodeWorker,
  hasRetryRecord,
  Layout,
  listAssignmentPaths,
  type PastAttempt,
  type ProgressRecord,
  type RecordResult,
  type Refusal,
  type Resumed,
  type RetryRecord,
  type TaskId,
  type TaskProgress,
  type TaskSpec,
  toBatchAssignment,
  toResumed,
  toTaskProgress,
  type WorkerRecord,
} from '@reeve/tasks';
import { markOnceAncestors } from '../keys/once-store.ts';
import { markSuperseded } from '../keys/superseded-tasks.ts';
import { writeMulti, writeOne } from '../multi-write.ts';
import { dropEnded } from '../primary/batch-store.ts';
import { readSpecOutlines } from '../reads/read-pages.ts';
import {
  findRecord,
  listSmall,
  type Results,
  readAll,
  readRecords,
  requireReadable,
  toCarriedResults,
  toRecordResult,
  toSpecResult,
} from '../reads/read-records.ts';
import { type EventOffers, EventStore } from '../tasks/event-store.ts';
import { runNumber } from '../tasks/run-guard.ts';
import { SensitiveStore } from '../tasks/sensitive-store.ts';
import { toCancellation } from './cancel-requests.ts';
import { CompletionError, provesGone, writeCompletions } from './completion-store.ts';
import { writeHolds } from './hold-store.ts';

/** An assignment with everything needed to start it. `assignment.czxid` is the attempt's fencing token. */
export interface AssignedTask {
  readonly taskId: TaskId;
  /** `missing` if it was revoked meanwhile. */
  readonly assignment: RecordResult<Assignment>;
  readonly spec: RecordResult<TaskSpec>;
  /** The checkpoint of an earlier attempt. */
  readonly checkpoint?: CheckpointRecord;
  /** What earlier attempts have left. */
  readonly retry?: RetryRecord;
  /** The history of earlier attempts. */
  readonly history?: readonly PastAttempt[];
  /** Absent in the first attempt of a run. */
  readonly progress?: TaskProgress;
  /** The cancellation request of a task that has begun, which the primary may not have relayed yet. */
  readonly cancellation?: Cancellation;
  /** Whether an earlier attempt or run has left a journal. */
  readonly hasJournal?: boolean;
  /** Whether an earlier attempt or run has left streams. */
  readonly hasStreams?: boolean;
  readonly resumed?: Resumed;
  /** The batch that assigned it. */
  readonly batch?: string;
  /** The attempt already finished in the batch that this assignment came from. */
  readonly attempt?: 'over';
  /** A newer task has its debounce key, so this retry must not run. */
  readonly isSuperseded?: boolean;
}

/** A worker's task, and the batch that assigned it. */
export interface HeldTask {
  readonly taskId: TaskId;
  readonly batch?: string | undefined;
}

/** Tells an attempt apart from later attempts and runs of the same task. */
export interface AttemptIdentity extends HeldTask {
  /** The czxid of the assignment, or of the batch. */
  readonly fence: number;
  /** See `runNumber`; undefined when the spec could not be read. */
  readonly run: number | undefined;
}

/** The contents of a worker's folders. */
export interface AssignedNames {
  readonly taskIds: readonly TaskId[];
  readonly batches: readonly string[];
}

interface ReadBatchOptions extends RequestOptions {
  /** The batch's znode, if its watch event carried it. */
  readonly content?: Znode | undefined;
}

/** `taken`: the worker no longer owned the assignment, and nothing was written (invariant I4). */
export type CompletionResult = 'written' | 'taken';

/** A larger will omits its handlers, to stay within the coordinator's limit. */
const WILL_BYTES_MAX = 60_000;
const WITHOUT_LISTS = {
  handlers: [],
  onceHandlers: [],
  declared: {},
  pinnedHandlers: [],
  awaitingStore: [],
  awaitingBlob: [],
};

/** One worker's reads and writes. A workerId belongs to one session; a new session takes a new id. */
export class WorkerStore {
  readonly #client: Coordination;
  readonly #layout: Layout;
  readonly workerId: string;
  #lastUpdate: { readonly data: Buffer; readonly written: Promise<unknown> } | undefined;
  #lastWill: Buffer | undefined;
  /** Dropped when the worker drains, because it would overwrite the record of the stop. */
  #successMark: TransactionPart | undefined;

  constructor(client: Coordination, workerId: string, layout: Layout = new Layout()) {
    this.#client = client;
    this.#layout = layout;
    this.workerId = workerId;
    this.#successMark = { op: 'setData', path: this.assignmentsPath, data: null };
  }

  /** The folder of this worker's assignments. Watch it recursively before `register`. */
  get assignmentsPath(): string {
    return this.#layout.assignmentsOf(this.workerId);
  }

  /** The folder of this worker's batches. Watch it likewise. The primary creates it when the worker joins. */
  get batchesPath(): string {
    return this.#layout.batchesOf(this.workerId);
  }

  /** Registers the worker for assignments. Rejects with `node_exists` if the id was used before. */
  async register(record: WorkerRecord, options?: RequestOptions): Promise<void> {
    // Create the ephemeral first: a folder without it looks like a dead worker's, and is removed.
    const parts: TransactionPart[] = [
      { op: 'create', path: this.#layout.worker(this.workerId), data: encodeWorker(record), mode: 'ephemeral' },
      { op: 'create', path: this.assignmentsPath, data: null },
    ];
    await this.#client.multi(parts, options);
  }

  /** Records the sensitive paths of its handlers, which outlast the worker. Idempotent. @throws DeclarationError */
  declareSensitive(declarations: Declarations): Promise<void> {
    return new SensitiveStore(this.#client, this.#layout).declare(declarations);
  }

  /** Stores or renews the subscriptions of its handlers, which outlast the worker. Idempotent. @throws SubscriptionError */
  subscribe(offers: EventOffers, { isNew }: { readonly isNew: boolean }): Promise<void> {
    return new EventStore(this.#client, this.#layout).offer(offers, { workerId: this.workerId, isNew });
  }

  /** When its record was last written, on the coordinators' clock. Undefined if it is not registered. */
  async announcedAt(options?: RequestOptions): Promise<number | undefined> {
    return (await this.#client.exists(this.#layout.worker(this.workerId), options))?.mtime;
  }

  /** Records that a retry of this task or of an ancestor may repeat an at-most-once child. Idempotent. */
  markOnceAncestors(parent: TaskId): Promise<void> {
    return markOnceAncestors({ client: this.#client, layout: this.#layout }, { parent, occasion: 'submit' });
  }

  /**
   * Marks an attempt as started, just before it starts. Returns `withheld` if it must not start because the assignment
   * is gone or cancelled. Idempotent.
   *
   * @param attempt `isActive` must return false once the worker hands the task back, because the same path and version
   * may then name a later assignment
   */
  async announceStart(
    { taskId, fence, isActive }: Pick<AttemptIdentity, 'taskId' | 'fence'> & { readonly isActive: () => boolean },
    options?: RequestOptions,
  ): Promise<'announced' | 'withheld'> {
    for (;;) {
      const [found] = await this.readAssignments([taskId], options);
      if (found?.kind !== 'found' || found.czxid !== fence || found.value.cancel !== undefined) return 'withheld';
      if (!isActive()) return 'withheld';
      const { started, ...begun } = found.value;
      if (started === undefined) return 'announced';
      const write = { path: this.#layout.assignment(this.workerId, taskId), data: encodeAssignment(begun) };
      const items = [{ op: 'setData' as const, ...write, version: found.version }];
      const [refusal] = await writeMulti(this.#client, { items, toParts: (part) => [part] }, options);
      if (refusal === undefined) return 'announced';
    }
  }

  /**
   * Updates the worker's record, for example to `phase: 'draining'`. Repeating the last update costs no write, which
   * matters when a parent frees and retakes its slot for each of its children.
   */
  async update(record: WorkerRecord, options?: RequestOptions): Promise<void> {
    if (record.phase === 'draining') this.#successMark = undefined;
    const data = encodeWorker(record);
    const update = this.#lastUpdate?.data.equals(data)
      ? this.#lastUpdate
      : { data, written: this.#client.setData(this.#layout.worker(this.workerId), data, options) };
    this.#lastUpdate = update;
    try {
      await update.written;
    } catch (error) {
      if (this.#lastUpdate === update) this.#lastUpdate = undefined;
      throw error;
    }
  }

  /**
   * Has the coordinator mark the worker as draining if its connection breaks, as it does when the process dies. The worker
   * then gets no new tasks, and keeps its assignments until its session expires. Repeating the last will costs no request.
   */
  async setWill(record: WorkerRecord): Promise<void> {
    const will: WorkerRecord =
      record.phase === 'draining' ? record : { ...record, phase: 'draining', isDisconnected: true };
    const whole = encodeWorker(will);
    const data = whole.length <= WILL_BYTES_MAX ? whole : encodeWorker({ ...will, ...WITHOUT_LISTS });
    if (data.length > WILL_BYTES_MAX || this.#lastWill?.equals(data)) return;
    this.#lastWill = data;
    try {
      await this.#client.setWill?.(this.#layout.worker(this.workerId), data);
    } catch (error) {
      this.#lastWill = undefined;
      throw error;
    }
  }

  /** Makes the next `update` and `setWill` write, because the will may have been executed. */
  forgetLastUpdate(): void {
    this.#lastUpdate = undefined;
    this.#lastWill = undefined;
  }

  /** Lists the ids of this worker's single assignments. */
  async assigned(options?: RequestOptions): Promise<readonly TaskId[]> {
    return (await this.#client.getChildren(this.assignmentsPath, options)) as readonly TaskId[];
  }

  /** Lists this worker's assignments and batches. A batch may have no unfinished tasks left. */
  async assignedNames(options?: RequestOptions): Promise<AssignedNames> {
    const folders = [this.assignmentsPath, this.batchesPath];
    const [taskIds = [], batches = []] = await listSmall(this.#client, folders, options);
    return { taskIds: taskIds as readonly TaskId[], batches };
  }

  /** Reads the tasks of a batch with their specs. Returns none if the batch is gone. */
  async readBatch(batch: string, options?: ReadBatchOptions): Promise<readonly AssignedTask[]> {
    const [result] =
      options?.content === undefined
        ? await readAll(this.#client, [this.#layout.batch(this.workerId, batch)], options)
        : [{ ok: true as const, ...options.content }];
    const found = requireReadable('batch', result);
    if (found === undefined) return [];
    const { taskIds } = found.value;
    const specs = await readAll(this.#client, taskIds.map(this.#layout.task), options);
    const assignment = { ...found, value: toBatchAssignment(found.value) };
    const tasks = taskIds.map((taskId, at) => ({ taskId, assignment, spec: toSpecResult(specs[at]), batch }));
    return this.#withEarlierRuns(tasks, options);
  }

  /** Reads assignments with their specs, in the order of `taskIds`. */
  async read(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly AssignedTask[]> {
    const paths = taskIds.flatMap((id) => [this.#layout.assignment(this.workerId, id), this.#layout.task(id)]);
    const results = await readAll(this.#client, paths, options);
    const tasks = taskIds.map((taskId, i) => ({
      taskId,
      assignment: toRecordResult('assignment', results[2 * i]),
      spec: toSpecResult(results[2 * i + 1]),
    }));
    const marked = await this.#markFinishedInBatch(tasks, options);
    return this.#withEarlierRuns(await this.#withEarlierAttempts(marked, options), options);
  }

  /** Decodes a task from an assignment delivered in a watch event. Returns undefined if more must be read. */
  carried(taskId: TaskId, content: Znode): AssignedTask | undefined {
    const results = toCarriedResults(content);
    if (results === undefined) return undefined;
    const { assignment, spec } = results;
    const isFirst =
      assignment.kind === 'found' && !hasRetryRecord(assignment.value) && assignment.value.batch === undefined;
    return isFirst && !isRetried(spec) ? { taskId, assignment, spec } : undefined;
  }

  /** A task from a batch has already finished its attempt if it has a status or a retry record. */
  async #markFinishedInBatch(
    tasks: readonly AssignedTask[],
    options?: RequestOptions,
  ): Promise<readonly AssignedTask[]> {
    const given = tasks.filter(({ assignment }) => assignment.kind === 'found' && assignment.value.batch !== undefined);
    if (given.length === 0) return tasks;
    const open = new Set(await dropEnded({ client: this.#client, layout: this.#layout }, given, options));
    const ended = new Set(given.filter((task) => task.spec.kind === 'missing' || !open.has(task)));
    return tasks.map((task) => (ended.has(task) ? { ...task, attempt: 'over' } : task));
  }

  /** Marks the tasks that have a journal or streams after a manual retry. */
  async #withEarlierRuns(tasks: readonly AssignedTask[], options?: RequestOptions): Promise<readonly AssignedTask[]> {
    const retriedTasks = tasks.filter(({ spec }) => isRetried(spec));
    if (retriedTasks.length === 0) return tasks;
    const paths = retriedTasks.flatMap(({ taskId }) => [
      this.#layout.stepsOf(taskId),
      this.#layout.cancel(taskId),
      this.#layout.streamsOf(taskId),
    ]);
    const results = await readAll(this.#client, paths, options);
    const resumed = new Map<AssignedTask, AssignedTask>();
    for (const [at, task] of retriedTasks.entries()) {
      const cancellation = toCancellation(results[3 * at + 1]);
      const journal = results[3 * at]?.ok === true && { hasJournal: true, ...(cancellation && { cancellation }) };
      resumed.set(task, { ...task, ...journal, ...(results[3 * at + 2]?.ok === true && { hasStreams: true }) });
    }
    return tasks.map((task) => resumed.get(task) ?? task);
  }

  /** Adds what earlier attempts have left. Tasks without a retry record, which are nearly all, cost no read. */
  async #withEarlierAttempts(
    tasks: readonly AssignedTask[],
    options?: RequestOptions,
  ): Promise<readonly AssignedTask[]> {
    const later = tasks.filter(({ assignment }) => assignment.kind === 'found' && hasRetryRecord(assignment.value));
    if (later.length === 0) return tasks;
    const layout = this.#layout;
    const paths = later.map(({ taskId, assignment }) => {
      const records = [layout.retry(taskId), layout.cancel(taskId)];
      if (assignment.kind === 'found' && assignment.value.left === 'nothing') return records;
      return [...records, layout.checkpoint(taskId), layout.streamsOf(taskId), layout.stepsOf(taskId)];
    });
    const results = await readAll(this.#client, paths.flat(), options);
    const found = new Map<AssignedTask, AssignedTask>();
    let start = 0;
    for (const [at, task] of later.entries()) {
      const end = start + (paths[at]?.length ?? 0);
      found.set(task, withLeftovers(task, results.slice(start, end)));
      start = end;
    }
    const completed = tasks.map((task) => found.get(task) ?? task);
    return markSuperseded(this.#client, { layout: this.#layout, tasks: completed }, options);
  }

  /**
   * Replaces the checkpoint for the next attempt. Idempotent. `taken` means that the attempt is over and nothing was
   * written.
   *
   * @param task `isActive` must return false once the worker has started to complete the attempt, because the same path
   * may then name a later assignment
   */
  async save(
    task: HeldTask & { readonly isActive: () => boolean },
    record: CheckpointRecord,
    options?: RequestOptions,
  ): Promise<'saved' | 'taken'> {
    const { taskId, batch, isActive } = task;
    const write = { path: this.#layout.checkpoint(taskId), data: encodeRecord('checkpoint', record) };
    for (const path of listAssignmentPaths(this.#layout, taskId, { workerId: this.workerId, batch })) {
      const check = { op: 'check', path } as const;
      // A concurrent save may create the checkpoint between the first two tries.
      for (const op of ['setData', 'create', 'setData'] as const) {
        if (!isActive()) return 'taken';
        const refusal = await writeOne(this.#client, [check, { op, ...write }], options);
        if (refusal === undefined) return 'saved';
        if (refusal.part === 0) break;
      }
    }
    return 'taken';
  }

  /** Publishes the progress of this worker's tasks in an ephemeral znode. */
  async tellProgress(record: ProgressRecord, options?: RequestOptions): Promise<void> {
    const write = { path: this.#layout.progressOf(this.workerId), data: encodeRecord('progress', record) };
    const refusal = await writeOne(this.#client, [{ op: 'setData', ...write }], options);
    if (refusal === undefined) return;
    await writeOne(this.#client, [{ op: 'create', mode: 'ephemeral', ...write }], options);
  }

  /** Reads only the assignments, for example to see `cancel` after a `data_changed` event. */
  readAssignments(taskIds: readonly TaskId[], options?: RequestOptions): Results<Assignment> {
    const paths = taskIds.map((taskId) => this.#layout.assignment(this.workerId, taskId));
    return readRecords(this.#client, { name: 'assignment', paths }, options);
  }

  /**
   * Completes attempts: each writes a final status or a retry record and deletes its assignment, atomically. After a
   * rejection, repeat only the completions that `areOpen` confirms: the paths may name a later attempt by then.
   */
  async finish(completions: readonly Completion[], options?: RequestOptions): Promise<readonly CompletionResult[]> {
    if (completions.some(({ holds, marks }) => holds !== undefined || marks !== undefined))
      await writeHolds(this.#client, { layout: this.#layout, completions }, options);
    const owned = completions.map((completion) => ({ completion, workerId: this.workerId }));
    const write = { layout: this.#layout, completions: owned, successMark: this.#successMark };
    const refusals = await writeCompletions(this.#client, write, options);
    return completions.map((completion, i) => this.#toResult(completion, refusals[i]));
  }

  /** Whether each attempt still awaits its completion. Only this worker completes it, so the answer stays true. */
  async areOpen(attempts: readonly AttemptIdentity[], options?: RequestOptions): Promise<readonly boolean[]> {
    const single = attempts.filter(({ batch }) => batch === undefined);
    const singleIds = single.map(({ taskId }) => taskId);
    const batched = attempts.filter(({ batch }) => batch !== undefined);
    // The server answers the reads after the sync, so they see a write whose reply was lost.
    const [, assignments, openInBatches] = await Promise.all([
      this.#client.sync(this.#layout.root, options),
      this.readAssignments(singleIds, options),
      this.#findOpenInBatches(batched, options),
    ]);
    const open = new Set(openInBatches);
    for (const [at, attempt] of single.entries()) {
      const found = assignments[at];
      if (found?.kind === 'found' && found.czxid === attempt.fence) open.add(attempt);
    }
    return attempts.map((attempt) => open.has(attempt));
  }

  /** An attempt in a batch has no assignment: it is over when its task has an outcome or has begun another run. */
  async #findOpenInBatches(
    attempts: readonly AttemptIdentity[],
    options?: RequestOptions,
  ): Promise<readonly AttemptIdentity[]> {
    const target = { client: this.#client, layout: this.#layout };
    const unfinished = await dropEnded(target, attempts, options);
    const taskIds = unfinished.map(({ taskId }) => taskId);
    const specs = await readSpecOutlines(target, taskIds, options);
    return unfinished.filter(({ fence, run }, at) => {
      const spec = specs[at];
      if (spec?.kind !== 'found') return spec?.kind === 'unreadable';
      return spec.czxid < fence && runNumber(spec.version, spec.value) === run;
    });
  }

  #toResult(completion: Completion, refusal: Refusal | undefined): CompletionResult {
    if (refusal === undefined) return 'written';
    if (provesGone(completion, refusal)) return 'taken';
    const { taskId } = completion;
    throw new CompletionError({ code: 'ending_refused', taskId, reason: refusal.code }, this.#layout);
  }

  /** Returns assignments that never started, so that their tasks wait again. Idempotent. */
  async handBack(taskIds: readonly TaskId[], options?: RequestOptions): Promise<void> {
    const items = taskIds.map((taskId) => this.#layout.assignment(this.workerId, taskId));
    await writeMulti(this.#client, { items, toParts: (path) => [{ op: 'delete', path }] }, options);
  }
}

function isRetried(spec: RecordResult<TaskSpec>): boolean {
  return spec.kind === 'found' && runNumber(spec.version, spec.value) > 0;
}

function withLeftovers(
  task: AssignedTask,
  [retried, cancel, saved, streams, steps]: readonly ReadResult[],
): AssignedTask {
  const record = findRecord('retry', retried);
  const checkpoint = saved && toRecordResult('checkpoint', saved);
  const cancellation = toCancellation(cancel);
  const resumed = toResumed(record);
  return {
    progress: toTaskProgress(record),
    ...task,
    ...(checkpoint?.kind === 'found' && { checkpoint: checkpoint.value }),
    ...(record && { retry: record }),
    ...(record?.history && { history: record.history }),
    ...(streams?.ok === true && { hasStreams: true }),
    ...(steps?.ok === true && { hasJournal: true }),
    ...(resumed && { resumed }),
    ...(cancellation && { cancellation }),
  };
}
