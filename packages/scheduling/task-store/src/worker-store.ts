import type { Coordination, RequestOptions, TransactionPart, Znode } from '@reeve/client';
import type { Completion } from '@reeve/tasks';
import {
  type Assignment,
  type CheckpointRecord,
  decodeAssignment,
  decodeBatch,
  decodeCheckpoint,
  decodeRetry,
  encodeAssignment,
  encodeCheckpoint,
  encodeProgress,
  encodeWorker,
  FIRST_ATTEMPT,
  Layout,
  type PastAttempt,
  type ProgressRecord,
  type RecordResult,
  type Refusal,
  type TaskId,
  type TaskSpec,
  type WorkerRecord,
} from '@reeve/tasks';
import { CompletionError, provesGone, writeCompletions } from './completion-store.ts';
import { writeMulti } from './multi-write.ts';
import { existAll, readAll, toCarriedSpecResult, toRecordResult, toSpecResult } from './read-records.ts';
import { runNumber } from './run-guard.ts';

/** A worker's assignment with all it needs to start; `assignment.czxid` is the fencing token of the attempt. */
export interface AssignedTask {
  readonly taskId: TaskId;
  /** Missing when it was taken away meanwhile. */
  readonly assignment: RecordResult<Assignment>;
  readonly spec: RecordResult<TaskSpec>;
  /** What an earlier attempt has saved. */
  readonly checkpoint?: CheckpointRecord;
  /** What is remembered of earlier attempts. */
  readonly history?: readonly PastAttempt[];
  /** The batch in which it was given. */
  readonly batch?: string;
  /** Its attempt has ended already, in the batch that the assignment was made of. */
  readonly attempt?: 'over';
}

/** A task of a worker, and the batch in which it was given. */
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

/** What lies in the folders of a worker. */
export interface AssignedNames {
  readonly taskIds: readonly TaskId[];
  readonly batches: readonly string[];
}

/** `taken`: the assignment was no longer this worker's; nothing was written (invariant I4). */
export type CompletionResult = 'written' | 'taken';

/** One worker's view of its tasks as znodes. A workerId serves one session; a new session takes a new one. */
export class WorkerStore {
  readonly #client: Coordination;
  readonly #layout: Layout;
  readonly workerId: string;

  constructor(client: Coordination, workerId: string, layout: Layout = new Layout()) {
    this.#client = client;
    this.#layout = layout;
    this.workerId = workerId;
  }

  /** The folder of this worker's assignments: watch it, recursively, before `register`. */
  get assignmentsPath(): string {
    return this.#layout.assignmentsOf(this.workerId);
  }

  /** The folder of the batches of this worker: watch it in the same way. A master makes it when it meets the worker. */
  get batchesPath(): string {
    return this.#layout.batchesOf(this.workerId);
  }

  /** Announces the worker; it is given tasks from now on. Rejects with `node_exists` when the id was used before. */
  async register(record: WorkerRecord, options?: RequestOptions): Promise<void> {
    // The ephemeral comes first: a folder without it is taken for what a dead worker left behind, and removed.
    const parts: TransactionPart[] = [
      { op: 'create', path: this.#layout.worker(this.workerId), data: encodeWorker(record), mode: 'ephemeral' },
      { op: 'create', path: this.assignmentsPath, data: null },
    ];
    await this.#client.multi(parts, options);
  }

  /** When it last said something of itself, by the coordinators' clock; undefined when it is not registered. */
  async announcedAt(options?: RequestOptions): Promise<number | undefined> {
    return (await this.#client.exists(this.#layout.worker(this.workerId), options))?.mtime;
  }

  /**
   * Announces that an attempt is about to start: from now on it counts as begun. `withheld`: it must not start, as the
   * assignment is gone or to be cancelled. Idempotent.
   */
  async announceStart(
    { taskId, fence }: Pick<AttemptIdentity, 'taskId' | 'fence'>,
    options?: RequestOptions,
  ): Promise<'announced' | 'withheld'> {
    for (;;) {
      const [found] = await this.readAssignments([taskId], options);
      if (found?.kind !== 'found' || found.czxid !== fence || found.value.cancel !== undefined) return 'withheld';
      const { started, ...begun } = found.value;
      if (started === undefined) return 'announced';
      const write = { path: this.#layout.assignment(this.workerId, taskId), data: encodeAssignment(begun) };
      const items = [{ op: 'setData' as const, ...write, version: found.version }];
      const [refusal] = await writeMulti(this.#client, { items, partsOf: (part) => [part] }, options);
      if (refusal === undefined) return 'announced';
    }
  }

  /** Changes what the worker says of itself, such as `phase: 'draining'`. */
  async update(record: WorkerRecord, options?: RequestOptions): Promise<void> {
    await this.#client.setData(this.#layout.worker(this.workerId), encodeWorker(record), options);
  }

  /** The ids under this worker's assignments now. */
  async assigned(options?: RequestOptions): Promise<readonly TaskId[]> {
    return (await this.#client.getChildren(this.assignmentsPath, options)) as readonly TaskId[];
  }

  /** All that it has been given and has not ended, and batches that may hold no such task any more. */
  async assignedNames(options?: RequestOptions): Promise<AssignedNames> {
    const folders = [this.assignmentsPath, this.batchesPath];
    const parts = folders.map((path) => ({ op: 'getChildren', path }) as const);
    const [taskIds, batches] = (await this.#client.multiRead(parts, options)).map((result) =>
      'children' in result ? result.children : [],
    );
    return { taskIds: (taskIds ?? []) as readonly TaskId[], batches: batches ?? [] };
  }

  /** Reads the tasks of a batch with what they ask; none when it is gone. */
  async readBatch(batch: string, options?: RequestOptions): Promise<readonly AssignedTask[]> {
    const [result] = await readAll(this.#client, [this.#layout.batch(this.workerId, batch)], options);
    const found = toRecordResult('batch', result, decodeBatch);
    if (found.kind === 'unreadable') throw found.error;
    if (found.kind === 'missing') return [];
    const { taskIds } = found.value;
    const paths = taskIds.map((taskId) => this.#layout.task(taskId));
    const specs = await readAll(this.#client, paths, options);
    const assignment = { ...found, value: FIRST_ATTEMPT };
    return taskIds.map((taskId, at) => ({ taskId, assignment, spec: toSpecResult(specs[at]), batch }));
  }

  /** Reads assignments and what they ask, in the order of `taskIds`. */
  async read(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly AssignedTask[]> {
    const paths = taskIds.flatMap((id) => [this.#layout.assignment(this.workerId, id), this.#layout.task(id)]);
    const results = await readAll(this.#client, paths, options);
    const tasks = taskIds.map((taskId, i) => ({
      taskId,
      assignment: toRecordResult('assignment', results[2 * i], decodeAssignment),
      spec: toSpecResult(results[2 * i + 1]),
    }));
    return this.#withLegacy(await this.#withEnds(tasks, options), options);
  }

  /** A task by the content of its assignment, which came with the news of it; undefined when more must be read. */
  carried(taskId: TaskId, content: Znode): AssignedTask | undefined {
    const spec = toCarriedSpecResult(content);
    const assignment = toRecordResult('assignment', { ok: true, ...content }, decodeAssignment);
    const isFirst =
      assignment.kind === 'found' && assignment.value.attempt === 1 && assignment.value.batch === undefined;
    return isFirst && spec !== undefined ? { taskId, assignment, spec } : undefined;
  }

  /** A task that was in a batch has ended there when it has a status or a retry record. */
  async #withEnds(tasks: readonly AssignedTask[], options?: RequestOptions): Promise<readonly AssignedTask[]> {
    const given = tasks.filter(({ assignment }) => assignment.kind === 'found' && assignment.value.batch !== undefined);
    if (given.length === 0) return tasks;
    const paths = given.flatMap(({ taskId }) => [this.#layout.status(taskId), this.#layout.retry(taskId)]);
    const there = await existAll(this.#client, paths, options);
    const ended = new Set(
      given.filter(({ spec }, at) => spec.kind === 'missing' || there[2 * at] === true || there[2 * at + 1] === true),
    );
    return tasks.map((task) => (ended.has(task) ? { ...task, attempt: 'over' } : task));
  }

  /** Only later attempts can find anything: the first ones, nearly all, cost no read. */
  async #withLegacy(tasks: readonly AssignedTask[], options?: RequestOptions): Promise<readonly AssignedTask[]> {
    const later = tasks.filter(({ assignment }) => assignment.kind === 'found' && assignment.value.attempt > 1);
    if (later.length === 0) return tasks;
    const paths = later.flatMap(({ taskId }) => [this.#layout.checkpoint(taskId), this.#layout.retry(taskId)]);
    const results = await readAll(this.#client, paths, options);
    const found = new Map(
      later.map((task, i): [AssignedTask, Partial<AssignedTask>] => {
        const checkpoint = toRecordResult('checkpoint', results[2 * i], decodeCheckpoint);
        const retry = toRecordResult('retry', results[2 * i + 1], decodeRetry);
        const history = retry.kind === 'found' ? retry.value.history : undefined;
        return [
          task,
          { ...(checkpoint.kind === 'found' && { checkpoint: checkpoint.value }), ...(history && { history }) },
        ];
      }),
    );
    return tasks.map((task) => ({ ...task, ...found.get(task) }));
  }

  /**
   * Replaces the checkpoint for the next attempt. Idempotent. `taken` means that the attempt is over and nothing was written.
   *
   * @param task `isActive` must return false once the worker has begun to complete the attempt: from then on the same path
   * may name a later assignment
   */
  async save(
    task: HeldTask & { readonly isActive: () => boolean },
    record: CheckpointRecord,
    options?: RequestOptions,
  ): Promise<'saved' | 'taken'> {
    const { taskId, batch, isActive } = task;
    const layout = this.#layout;
    const owner = batch === undefined ? layout.assignment(this.workerId, taskId) : layout.batch(this.workerId, batch);
    const write = { path: layout.checkpoint(taskId), data: encodeCheckpoint(record) };
    const partsOf = (op: 'setData' | 'create'): TransactionPart[] => [
      { op: 'check', path: owner },
      { op, ...write },
    ];
    // A concurrent save may create the checkpoint between the first two tries.
    for (const op of ['setData', 'create', 'setData'] as const) {
      if (!isActive()) return 'taken';
      const [refusal] = await writeMulti(this.#client, { items: [op], partsOf }, options);
      if (refusal === undefined) return 'saved';
      if (refusal.part === 0) break;
    }
    // The primary may have replaced the batch with single assignments.
    return batch === undefined ? 'taken' : this.save({ taskId, isActive }, record, options);
  }

  /** Tells how far the tasks of this worker are. It goes with the worker. */
  async tellProgress(record: ProgressRecord, options?: RequestOptions): Promise<void> {
    const write = { path: this.#layout.progressOf(this.workerId), data: encodeProgress(record) };
    const partsOf = (part: TransactionPart) => [part];
    const [refusal] = await writeMulti(this.#client, { items: [{ op: 'setData', ...write }], partsOf }, options);
    if (refusal === undefined) return;
    await writeMulti(this.#client, { items: [{ op: 'create', mode: 'ephemeral', ...write }], partsOf }, options);
  }

  /** Reads assignments alone, for instance to see `cancel` after a `data_changed`. */
  async readAssignments(
    taskIds: readonly TaskId[],
    options?: RequestOptions,
  ): Promise<readonly RecordResult<Assignment>[]> {
    const paths = taskIds.map((taskId) => this.#layout.assignment(this.workerId, taskId));
    const results = await readAll(this.#client, paths, options);
    return results.map((result) => toRecordResult('assignment', result, decodeAssignment));
  }

  /**
   * Completes attempts: each writes a final status or a retry record and deletes its assignment, atomically. After a
   * rejection, repeat only the completions that `areOpen` confirms: the paths may name a later attempt by then.
   */
  async finish(endings: readonly Completion[], options?: RequestOptions): Promise<readonly CompletionResult[]> {
    const refusals = await writeCompletions(
      this.#client,
      { layout: this.#layout, endings: endings.map((ending) => ({ ending, workerId: this.workerId })) },
      options,
    );
    return endings.map((ending, i) => this.#resultOf(ending, refusals[i]));
  }

  /** Whether each attempt still awaits its completion. Only this worker completes it, so the answer stays true. */
  async areOpen(attempts: readonly AttemptIdentity[], options?: RequestOptions): Promise<readonly boolean[]> {
    const single = attempts.filter(({ batch }) => batch === undefined);
    const batched = attempts.filter(({ batch }) => batch !== undefined);
    // The server answers the reads after the sync, so they see a write whose reply was lost.
    const [, assignments, openInBatches] = await Promise.all([
      this.#client.sync(this.#layout.root, options),
      this.readAssignments(
        single.map(({ taskId }) => taskId),
        options,
      ),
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
    const layout = this.#layout;
    const outcomes = attempts.flatMap(({ taskId }) => [layout.status(taskId), layout.retry(taskId)]);
    const exists = await existAll(this.#client, outcomes, options);
    const unfinished = attempts.filter((_, at) => exists[2 * at] !== true && exists[2 * at + 1] !== true);
    const specs = await readAll(
      this.#client,
      unfinished.map(({ taskId }) => layout.task(taskId)),
      options,
    );
    return unfinished.filter(({ fence, run }, at) => {
      const spec = toSpecResult(specs[at]);
      if (spec.kind !== 'found') return spec.kind === 'unreadable';
      return spec.czxid < fence && runNumber(spec.version, spec.value) === run;
    });
  }

  #resultOf(ending: Completion, refusal: Refusal | undefined): CompletionResult {
    if (refusal === undefined) return 'written';
    if (provesGone(ending, refusal)) return 'taken';
    throw new CompletionError({ code: 'ending_refused', taskId: ending.taskId, reason: refusal.code }, this.#layout);
  }

  /** Gives assignments back that were never started: their tasks wait again. Idempotent. */
  async handBack(taskIds: readonly TaskId[], options?: RequestOptions): Promise<void> {
    await writeMulti(
      this.#client,
      { items: taskIds, partsOf: (id) => [{ op: 'delete', path: this.#layout.assignment(this.workerId, id) }] },
      options,
    );
  }

  /** Leaves: no task is given to this worker any more. What is still assigned is moved to others. */
  async unregister(options?: RequestOptions): Promise<void> {
    await writeMulti(
      this.#client,
      { items: [this.#layout.worker(this.workerId)], partsOf: (path) => [{ op: 'delete', path }] },
      options,
    );
  }
}
