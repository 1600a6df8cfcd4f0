import { GroupCommit, messageOf, unreachable } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import type { ClientTls, Coordination } from '@reeve/client';
import { parseRunKey, toRunKey } from '@reeve/run-log';
import {
  type BlobWaits,
  existAll,
  type Join,
  type LeftWork,
  readFamilyTask,
  recordJoins,
  withPredecessorsOf,
} from '@reeve/task-store';
import { childId, type Parent } from '@reeve/task-store/child-id';
import {
  type ChildLink,
  type FamilyRecord,
  isWorkflow,
  Layout,
  type TaskError,
  type TaskId,
  type TaskStatus,
  withOpenUndo,
} from '@reeve/tasks';
import { ReconnectingClient } from '../connection/reconnecting-client.ts';
import type { NodeKeyring } from '../encryption/node-cipher.ts';
import { Emitter } from '../events/emitter.ts';
import { nameSkippedUndos } from '../families/skipped-undos.ts';
import { ReeveError } from '../reeve-error.ts';
import { FinalStatuses } from '../results/final-statuses.ts';
import type { Wait } from '../results/pending-waits.ts';
import { type HandleContext, SubmittedTask } from '../results/submitted-task.ts';
import type { TaskReport } from '../results/task-handle.ts';
import { quoteValue } from '../submit/argument-checks.ts';
import { requireTrimmedNames } from '../submit/request-names.ts';
import { Submitter } from '../submit/submitter.ts';
import { taskIdOf } from '../submit/task-id.ts';
import type { TaskRequest } from '../submit/task-request.ts';
import { LargeValues } from '../values/large-values.ts';
import { withWorkflowVersion } from '../workflows/workflow-version.ts';
import { AttemptRecord } from './attempt-record.ts';
import { ChildGrants } from './child-grants.ts';
import type {
  ChildAnswer,
  ChildPlacement,
  ChildRequest,
  ChildRequestOf,
  StepPlacement,
  StepTask,
} from './child-request.ts';
import { listBroadcastHosts, listStopping, readActivity, readWaits, readWork, readWorkToUndo } from './family-reads.ts';
import { FamilySizes, TASK_OVERHEAD_BYTES } from './family-sizes.ts';
import { PlainParent } from './plain-parent.ts';
import { needsRepair, resumeChild, resumeDueChild } from './resume-child.ts';
import { SharedLimits } from './shared-limits.ts';
import {
  listEarlierChildIds,
  type RequestingParent,
  type Submission,
  submitChild,
  waitForRoom,
} from './submit-child.ts';
import { SubmitFence } from './submit-fence.ts';
import { SubmitWindow } from './submit-window.ts';

export { childId } from '@reeve/task-store/child-id';
export type { RequestingParent } from './submit-child.ts';
export type { LeftWork, StepPlacement, StepTask };

/** The timeout of requests other than waits. */
const TIMEOUT_MS = 30_000;

/** The root znode, and a client that the caller opens and closes. */
export interface ChildTasksOptions {
  readonly client: Coordination;
  readonly root: string;
  /** The connect string, for error messages. */
  readonly connect: string;
  /** Verifies history processes. */
  readonly tls?: ClientTls | undefined;
  /** Encrypts the children. The caller decrypts the answers. */
  readonly keyring?: NodeKeyring | undefined;
  /** Learns of the parents that wait for the blob store. */
  readonly blobWaits?: BlobWaits;
}

const ABORTED: ChildAnswer = { kind: 'failed', facts: { code: 'aborted' }, message: 'The operation was aborted.' };

/** Submits and tracks child tasks for handlers, using the worker's session. */
export class ChildTasks {
  readonly #connection: ReconnectingClient;
  readonly #values: LargeValues;
  readonly #submitter: Submitter;
  readonly #emitter: Emitter;
  readonly #handles: HandleContext;
  readonly #sizes: FamilySizes;
  /** Records one batch of joins at a time, so that concurrent submits cannot overrun the limit on markers. */
  readonly #joins: GroupCommit<Join, void>;
  readonly #limits: SharedLimits;
  /** By the abort signal of each attempt. */
  readonly #windows = new WeakMap<AbortSignal, SubmitWindow>();
  readonly #fences = new WeakMap<AbortSignal, SubmitFence>();
  readonly #plainParents = new WeakMap<AbortSignal, PlainParent>();
  readonly #grants = new WeakMap<AbortSignal, ChildGrants>();
  readonly #records = new WeakMap<AbortSignal, Promise<AttemptRecord>>();

  constructor({ client, root, connect, tls, keyring, blobWaits }: ChildTasksOptions) {
    const layout = new Layout(root);
    const open = () => Promise.reject(new ReeveError({ code: 'closed' }, 'The worker lost its session.'));
    this.#connection = new ReconnectingClient({ client, open, connect, root, tls, keyring, timeoutMs: TIMEOUT_MS });
    this.#values = LargeValues.of({ connection: this.#connection, layout, waits: blobWaits });
    this.#submitter = new Submitter(this.#connection, layout, () => undefined);
    this.#emitter = new Emitter(this.#connection, layout);
    this.#sizes = new FamilySizes(this.#connection, root);
    this.#joins = new GroupCommit((joins) =>
      this.#connection.run((client, request) => recordJoins({ client, layout }, joins, request)),
    );
    this.#limits = new SharedLimits(this.#connection, layout);
    this.#handles = {
      connection: this.#connection,
      layout,
      finalStatuses: new FinalStatuses(this.#connection, layout),
    };
    this.#submitter.onLoneWrite((taskId) => this.#handles.finalStatuses.anticipate(taskId));
  }

  /** Executes a handler's request. `signal` aborts waits. Never rejects. */
  answer(parent: RequestingParent, request: ChildRequest, signal: AbortSignal): Promise<ChildAnswer> {
    try {
      if (request.do === 'submit') return this.#admit(parent, request, signal);
      if (request.do === 'submit_step') return this.#enqueue(parent, request, signal);
      if (request.do === 'finished' && request.how !== 'joined') return this.#wait(parent, request, signal);
      return this.#do(parent, request, signal).then(toDone, toFailed);
    } catch (error) {
      return Promise.resolve(toFailed(error));
    }
  }

  /** Adds the undos that a task skips, also those of its descendants, to the error that ends it without its handler. */
  nameSkippedUndos(taskId: TaskId, error: TaskError, signal: AbortSignal): Promise<TaskError> {
    return nameSkippedUndos(this.#handles, { taskId, error }, { signal });
  }

  /** Aborts all waits. Does not close the client. */
  async close(): Promise<void> {
    await this.#connection.close();
  }

  #do(
    parent: RequestingParent,
    request: Exclude<ChildRequest, { readonly do: 'submit' | 'submit_step' }>,
    signal: AbortSignal,
  ): Promise<unknown> {
    switch (request.do) {
      case 'emit': {
        const plan = { emitter: parent, mark: request.mark, trace: request.trace };
        return waitForRoom(() => this.#emitter.emit(request.request, plan), signal);
      }
      case 'is_blocking':
        return this.#limits.isBlocking(parent.taskId, request.taskId);
      case 'list_hosts':
        return listBroadcastHosts(this.#handles, request.task);
      case 'finished': {
        const child = new SubmittedTask(request.taskId, { ...this.#handles, caller: () => parent.taskId }, request.how);
        return SubmittedTask.awaitStatus(child, { signal }).then((status) => this.#withResult(parent, status, signal));
      }
      case 'open_record':
        return this.#openRecord(parent, signal).then(({ record }) => record);
      case 'record':
        return this.#openRecord(parent, signal).then((record) => record.write(record.toPages(request.entries)));
      case 'read_step':
        return this.#readStep(parent, request.taskId, signal);
      case 'read_work':
        return (request.isForUndo ? readWorkToUndo : readWork)(this.#handles, request.taskId, signal);
      case 'list_stopping':
        return listStopping(this.#handles, request.taskId);
      case 'read_activity':
        return readActivity(this.#handles, { ...request, taskId: parent.taskId, attempt: parent.attempt ?? 1, signal });
      case 'find_rewound_run':
        return this.#openRecord(parent, signal).then(({ record }) => record.findRewoundRun(request.key));
      case 'read_waits':
        return readWaits(this.#handles, request.taskId, signal);
      case 'describe':
        return this.#describe(parent, request.taskId, signal);
      case 'start':
        return this.#handle(request.taskId).start();
      case 'retry': {
        const { taskId, do: _, ...options } = request;
        return this.#handle(taskId)
          .retryWith({ isByParent: true }, options)
          .then(() => undefined);
      }
      case 'resume_step':
        return this.#resumeStep(parent, request, signal);
      case 'cancel': {
        const { taskId, do: _, canceller = 'handler', ...options } = request;
        return this.#handle(taskId).cancelAs(canceller, options);
      }
      default:
        return unreachable(request);
    }
  }

  #openRecord({ taskId }: RequestingParent, signal: AbortSignal): Promise<AttemptRecord> {
    const known = this.#records.get(signal);
    if (known !== undefined) return known;
    const opening = AttemptRecord.open(this.#handles, { taskId, signal });
    this.#records.set(signal, opening);
    opening.catch(() => this.#records.delete(signal));
    return opening;
  }

  async #readStep(parent: Parent, taskId: TaskId, signal: AbortSignal): Promise<StepTask | undefined> {
    const { layout } = this.#handles;
    const task = await this.#connection.run((client, request) => readFamilyTask({ client, layout }, taskId, request));
    if (task === undefined) return undefined;
    const { kind, run, spec } = task;
    const status = task.status && (await this.#withResult(parent, task.status, signal));
    const record = await this.#records.get(signal);
    const isRepaired =
      record !== undefined && (await needsRepair(this.#handles, task, { parent: record.parent, signal }));
    return { kind, run, status, keyHash: spec.unique?.hash, ...(isRepaired && { needsRepair: true }) };
  }

  async #resumeStep(
    { holder, ...asking }: RequestingParent,
    { taskId, taskRun, task, entries }: ChildRequestOf<'resume_step'>,
    signal: AbortSignal,
  ): Promise<void> {
    const record = await this.#openRecord(asking, signal);
    const pages = record.toPages(entries);
    await resumeChild(this.#handles, { taskId, taskRun, task, pages, parent: record.parent, holder, signal });
    await record.write(pages);
  }

  async #addOpenUndo(taskId: TaskId, status: TaskStatus, signal: AbortSignal): Promise<TaskStatus> {
    return (await readWork(this.#handles, taskId, signal)).hasOpenUndo ? withOpenUndo(status) : status;
  }

  /** Includes a large result, because a handler cannot download one. */
  async #describe(parent: Parent, taskId: TaskId, signal: AbortSignal): Promise<TaskReport> {
    const report = await this.#handle(taskId).describe();
    if (report.status !== undefined && hasSkippedUndos(report.status))
      return { ...report, status: await this.#addOpenUndo(taskId, report.status, signal) };
    return report.status?.resultBlob === undefined
      ? report
      : { ...report, status: await this.#withResult(parent, report.status, signal) };
  }

  /** Outlasts an outage of the store, which the parent would mistake for a failure of its child. */
  #withResult({ taskId: waiter }: Parent, status: TaskStatus, signal: AbortSignal): Promise<TaskStatus> {
    return this.#values.loadResult(status, { signal, timeoutMs: Number.POSITIVE_INFINITY, isCached: true, waiter });
  }

  #handle(taskId: TaskId): SubmittedTask {
    return new SubmittedTask(taskId, this.#handles);
  }

  /** Applies the rules for new tasks, except to a child that an earlier attempt has submitted. */
  #admit(parent: RequestingParent, submission: Submission, signal: AbortSignal): Promise<ChildAnswer> {
    let task: TaskRequest;
    try {
      requireTrimmedNames(submission.task);
      task = withWorkflowVersion(submission.task);
    } catch (refusal) {
      return this.#wasSubmitted(parent, submission, signal)
        .then((isStored) => (isStored ? this.#enqueue(parent, submission, signal) : toFailed(refusal)))
        .catch(toFailed);
    }
    return this.#enqueue(parent, { ...submission, task }, signal);
  }

  async #wasSubmitted(
    parent: RequestingParent,
    { task, mark, attached }: Submission,
    signal: AbortSignal,
  ): Promise<boolean> {
    if (mark === undefined && task.id === undefined) return false;
    const taskIds =
      mark === undefined
        ? [taskIdOf(task.id as string)]
        : [childId(parent, mark), ...listEarlierChildIds(parent, mark)];
    // A child that has joined another task has only a link.
    const record = attached === undefined ? undefined : (await this.#openRecord(parent, signal)).record;
    if (taskIds.some((taskId) => record?.listLinksTo(taskId).length)) return true;
    const paths = taskIds.map((taskId) => this.#handles.layout.task(taskId));
    const exists = await this.#connection.run((client, request) => existAll(client, paths, request), { signal });
    return exists.includes(true);
  }

  #enqueue(parent: RequestingParent, submission: Submission, signal: AbortSignal): Promise<ChildAnswer> {
    const { task } = submission;
    this.#sizes.add(signal, 'payload' in task ? task.payload : undefined, TASK_OVERHEAD_BYTES);
    const window = this.#windows.get(signal) ?? new SubmitWindow();
    this.#windows.set(signal, window);
    const toError = submission.mark === undefined ? toFailed : toFailedChild;
    // A replay submits only the children of a durable handler or workflow again, and these say whether they are attached.
    if (submission.attached !== undefined)
      return window.run(() => this.#submitLinked(parent, submission, signal).then(toDone, toError));
    const plain = this.#plainParents.getOrInsertComputed(signal, () => new PlainParent(this.#handles, parent, signal));
    const submit = (run: number) => this.#submit(run === parent.run ? parent : { ...parent, run }, submission, signal);
    return window.run(() => {
      try {
        return plain.submit(submission.mark, submit).then(toDone, toError);
      } catch (error) {
        return Promise.resolve(toFailed(error));
      }
    });
  }

  /** Writes the child and its link in one transaction. The link to a task that exists already follows in a second one. */
  async #submitLinked(asking: RequestingParent, submission: Submission, signal: AbortSignal): Promise<ChildPlacement> {
    const { do: verb, mark, entries = [], isUnwanted } = submission;
    const record = await this.#openRecord(asking, signal);
    const key = mark && 'key' in mark ? mark.key : submission.childKey;
    const rewoundRun = record.record.findRewoundRun(key ?? '');
    const parent = rewoundRun === undefined ? asking : { ...asking, run: rewoundRun };
    const taskId = mark === undefined ? taskIdOf(submission.task.id as string) : childId(parent, mark);
    const own: ChildLink = { kind: 'child', key: key ?? taskId, taskId, run: parent.run };
    const links = verb === 'submit' ? record.record.listLinksTo(taskId) : [];
    // A retry has undone or repeats this child, so the outcome of the earlier task must not pass for a new one.
    if (parseRunKey(own.key).generation > 0 && links.some((link) => link.key !== own.key)) throw usedIdError(own);
    const due = verb === 'submit' ? record.record.findDue(taskId) : undefined;
    if (due !== undefined) {
      const attempt = { parent: record.parent, holder: asking.holder, signal };
      await resumeDueChild(this.#handles, { ...attempt, due, task: submission.task });
    }
    if (links.length > 0) return { ...(await this.#submit(parent, submission, signal)), isReplayed: true };
    // A clean-up runs again in each run that needs it, and may create a new id.
    const [earlier] = mark === undefined && submission.attached ? record.record.listTasks(own.key) : [];
    if (earlier !== undefined) throw secondIdError(own, earlier.taskId);
    const pages = record.toPages([...entries, own]);
    if (pages.length > 1) await record.write(pages.slice(0, -1));
    const task = verb === 'submit_step' ? withoutPredecessors(submission.task) : submission.task;
    const placed = await this.#submitFenced(
      parent,
      { ...submission, task, page: pages.at(-1), replaces: listReplaced(record.record, own.key) },
      signal,
    ).catch(async (error) => {
      if (!isUnwanted?.()) throw error;
      // An unanswered write may have been applied, even through another server. Its workflow must then stop the task.
      await this.#connection.run((client, request) => client.sync(this.#handles.layout.root, request));
      if ((await this.#readStep(parent, taskId, signal)) === undefined) throw error;
      return { taskId, how: 'found' } as const;
    });
    if (placed.how === 'found') await record.write(pages.slice(-1));
    if (verb === 'submit') return placed;
    if (placed.how !== 'joined') return { ...placed, link: own } as StepPlacement;
    const { run: taskRun = 0 } = (await this.#readStep(parent, placed.taskId, signal)) ?? {};
    const link: ChildLink = { ...own, taskId: placed.taskId, taskRun, joined: true };
    await record.write(record.toPages([...entries, link]));
    return { ...placed, link } as StepPlacement;
  }

  #submitFenced(parent: RequestingParent, submission: Submission, signal: AbortSignal): Promise<ChildPlacement> {
    const { holder, taskId } = parent;
    const { page } = submission;
    if (holder === undefined || page === undefined) return this.#submit(parent, submission, signal);
    const known = this.#fences.get(signal) ?? new SubmitFence(this.#handles.layout, { ...holder, taskId }, signal);
    this.#fences.set(signal, known);
    return known.run((fence) => this.#submit(parent, { ...submission, page: { ...page, fence } }, signal));
  }

  /** @throws ReeveError `invalid_task`, synchronously */
  #submit(parent: RequestingParent, submission: Submission, signal: AbortSignal): Promise<ChildPlacement> {
    const context = { parent, signal, claim: this.#findClaim(parent, signal), sizes: this.#sizes };
    return submitChild(this.#submitter, submission, context).then(([placed]) => {
      const placement = placed as ChildPlacement;
      this.#sizes.noteProgress(signal);
      if (placement.how !== 'joined') return placement;
      // A refusal must not fail a submit that has joined. The joined task then has only its own retention.
      const keep = () => placement;
      return this.#joins.add([{ taskId: placement.taskId, joiner: parent.taskId }]).then(keep, keep);
    });
  }

  /** Only the first attempt of a parent's first run derives ids that no task has had. */
  #findClaim(
    { taskId, holder, attempt, run, restarts }: RequestingParent,
    signal: AbortSignal,
  ): ChildGrants | undefined {
    if (holder === undefined || attempt !== 1 || run > 0 || restarts) return undefined;
    const { connection, layout } = this.#handles;
    const create = () => new ChildGrants({ connection, layout, parent: taskId, workerId: holder.workerId, signal });
    return this.#grants.getOrInsertComputed(signal, create);
  }

  /** Like `SubmittedTask.finished`, with less memory per wait: a parent may wait for many thousands of children. */
  #wait(parent: Parent, request: ChildRequestOf<'finished'>, signal: AbortSignal): Promise<ChildAnswer> {
    const { taskId, how, followsSubmit } = request;
    if (signal.aborted) return Promise.resolve(ABORTED);
    const { finalStatuses } = this.#handles;
    return new Promise((resolve) => {
      const settle = (answer: ChildAnswer) => {
        unsubscribe();
        resolve(answer);
      };
      const wait: Wait = {
        taskId,
        origin: how,
        waiter: parent.taskId,
        followsSubmit,
        resolve: (status) => {
          this.#sizes.add(signal, status.result);
          this.#sizes.noteProgress(signal);
          if (hasSkippedUndos(status))
            void this.#addOpenUndo(taskId, status, signal).then(toDone, toFailed).then(settle);
          else if (status.resultBlob === undefined) settle(toDone(status));
          else void this.#withResult(parent, status, signal).then(toDone, toFailed).then(settle);
        },
        reject: (error) => settle(toFailed(error)),
      };
      const unsubscribe = onAbort(signal, () => {
        finalStatuses.remove(wait);
        resolve(ABORTED);
      });
      finalStatuses.add(wait);
    });
  }
}

/** The payload of a nested workflow can come from a result, which must not make it read the steps of another workflow. */
function withoutPredecessors(task: TaskRequest): TaskRequest {
  return 'handler' in task && isWorkflow({ work: task })
    ? { ...task, payload: withPredecessorsOf(undefined, task.payload) }
    : task;
}

/** Returns the task that the last generation of a child had, if it has had one. */
function listReplaced(record: FamilyRecord, runKey: string): readonly TaskId[] | undefined {
  const { key, generation } = parseRunKey(runKey);
  return generation === 0 ? undefined : record.listTasks(toRunKey(key, generation - 1)).map(({ taskId }) => taskId);
}

/** Whether the task has ended without a chance to undo its steps, and so to set `undoFailed`. */
function hasSkippedUndos({ outcome, cancellation }: TaskStatus): boolean {
  return outcome === 'lost' || outcome === 'expired' || (outcome === 'cancelled' && cancellation?.force === true);
}

function toDone(value: unknown): ChildAnswer {
  return { kind: 'done', value };
}

function toFailed(error: unknown): ChildAnswer {
  if (error instanceof ReeveError) return { kind: 'failed', facts: error.facts, message: messageFor(error) };
  return { kind: 'failed', facts: { code: 'refused' }, message: messageOf(error) };
}

/** For a child whose id derives from its key or position. */
function toFailedChild(error: unknown): ChildAnswer {
  return toFailed(error instanceof ReeveError && error.code === 'task_exists' ? outOfOrder(error) : error);
}

/** Makes clear that it is the worker, not the submitter, that lacks a role. */
function messageFor({ facts, message }: ReeveError): string {
  return facts.reason === 'no_auth' ? `The worker is not authorized to do this for the task: ${message}` : message;
}

function secondIdError({ key, taskId }: ChildLink, earlier: TaskId): ReeveError {
  const advice =
    'Create the id in a step, so that each replay gets the same one, or leave it out. Then retry with --fresh.';
  const message = `The child ${quoteValue(key)} has the id ${taskId}, but an earlier attempt submitted it as ${earlier}.`;
  return new ReeveError({ code: 'task_exists', taskId: earlier, advice }, message);
}

function usedIdError({ key, taskId }: ChildLink): ReeveError {
  const advice = 'Leave the id out, or create it in a step that the retry repeats too.';
  const message = `The child ${quoteValue(parseRunKey(key).key)} has to start over, but its id ${taskId} is that of its earlier task.`;
  return new ReeveError({ code: 'task_exists', taskId, advice }, message);
}

function outOfOrder(cause: ReeveError): ReeveError {
  const advice =
    'If the order or payloads of children can differ between attempts, give each child a `childKey`. A retry with --fresh submits new children.';
  const message = `An earlier attempt submitted a different task as this child (${cause.facts.taskId}).`;
  return new ReeveError({ ...cause.facts, advice }, message, { cause });
}
