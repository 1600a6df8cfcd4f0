import { CANCELLATION_NOTICE_MS } from '@reeve/attempts/handler/cancellation-notice';
import { type Deferred, deferred, ignoreCodes } from '@reeve/base';
import { withTimeout } from '@reeve/base/async';
import type { StepPlacement, StepTask } from '@reeve/sdk-core/children/child-tasks';
import { type ChildRequest, ReeveError } from '@reeve/sdk-core/in-handler';
import {
  type ChildLink,
  findCanceller,
  isSettledChild,
  readSubmitRun,
  type ScheduleTick,
  type Shard,
  type TaskId,
  type TaskStatus,
  toCascadeReason,
  toHaltReason,
  toStopReason,
  withOpenUndo,
} from '@reeve/tasks';
import { readKeyStep, type TaskTemplate } from '@reeve/workflows';
import type { IdleTasks } from './idle-tasks.ts';
import type { QuotaPolicy, RetryingRequester } from './retrying-requester.ts';
import type { RunLog } from './run-log.ts';
import { type EarlierTask, StepHistory, type TaskLookup } from './step-history.ts';

/** The workflow task that owns the step tasks. */
export interface Owner {
  readonly taskId: TaskId;
  readonly run: number;
  /** The scheduled run that the workflow belongs to. Its steps inherit it. */
  readonly schedule?: ScheduleTick | undefined;
}

type TaskRequest = Extract<ChildRequest, { do: 'submit_step' }>['task'];

export interface StepTaskRequest extends TaskLookup {
  /** Called only if no earlier outcome is reused. `resume` builds the payload for an existing task. */
  readonly build: (use: 'submit' | 'resume') => TaskTemplate;
  /** Whether the step can use the result of a task that succeeded in an earlier run. */
  readonly isUsable: (result: unknown) => boolean;
  /**
   * `cancel`: the workflow is cancelling its steps, so the task is cancelled as soon as it is found. `cleanup`: the
   * task keeps running after a cancellation.
   */
  readonly mode: 'run' | 'cancel' | 'cleanup';
  /** How `stopWaiting` treats the task. A `handler` may turn out to be durable. Default: it is left to finish. */
  readonly kind?: 'workflow' | 'handler' | undefined;
  /** Whether a failure of an earlier run stays the outcome. */
  readonly keepsFailure?: boolean | undefined;
  /** Whether the workflow reads the result. */
  readonly needsResult?: boolean | undefined;
  readonly shard?: Shard | undefined;
}

export interface FinishedTask {
  readonly taskId: TaskId;
  readonly status: TaskStatus;
  /** The run of the workflow that the outcome belongs to. */
  readonly run: number;
  /** Whether it is the task of another submitter, or of another step, with the same deduplication key. */
  readonly isJoined: boolean;
}

interface PendingTask {
  mode: StepTaskRequest['mode'];
  readonly kind: StepTaskRequest['kind'];
  /** Set by a halt. Its submit then gives up, unless the task is written already. */
  isUnwanted: boolean;
  /** Resolves when the mode becomes `cancel`. */
  readonly cancelled: Deferred<undefined>;
  /** Resolves when the task has to stop waiting. */
  readonly stopped: Deferred<undefined>;
}

export interface StepTasksOptions {
  readonly owner: Owner;
  readonly requester: RetryingRequester;
  readonly runLog: RunLog;
  readonly log: (line: string) => void;
  readonly isFanOut?: boolean;
}

/** Submits, resumes, awaits and cancels the tasks of a workflow. */
export class StepTasks {
  readonly history: StepHistory;
  readonly #owner: Owner;
  readonly #requester: RetryingRequester;
  readonly #runLog: RunLog;
  readonly #log: (line: string) => void;
  readonly #isFanOut: boolean;
  readonly #pending = new Set<PendingTask>();
  /** The one submit that may exceed the namespace's quota. See `#decideQuota`. */
  #exempt: PendingTask | undefined;
  #isHalted = false;
  /** Set by `stopWaiting`. */
  #idleTasks: IdleTasks | undefined;

  constructor({ owner, requester, runLog, log, isFanOut = false }: StepTasksOptions) {
    this.history = new StepHistory(runLog, requester);
    this.#owner = owner;
    this.#requester = requester;
    this.#runLog = runLog;
    this.#log = log;
    this.#isFanOut = isFanOut;
  }

  /** Runs a task to completion. Idempotent: a later attempt of the same run finds the same task in the record. */
  async run(request: StepTaskRequest): Promise<FinishedTask> {
    const task = await this.#run(request);
    const { taskId, status, isJoined } = task;
    if (isJoined || status.outcome === 'succeeded' || status.error?.undoFailed) return task;
    return (await this.history.readWork(taskId)).hasOpenUndo ? { ...task, status: withOpenUndo(status) } : task;
  }

  async #run(request: StepTaskRequest): Promise<FinishedTask> {
    const { mode, kind } = request;
    const isUnwanted = this.#isHalted && mode !== 'cleanup';
    const pending: PendingTask = { mode, kind, isUnwanted, cancelled: deferred(), stopped: deferred() };
    if (pending.mode === 'cancel') pending.cancelled.resolve(undefined);
    if (this.#idleTasks !== undefined) pending.stopped.resolve(undefined);
    this.#pending.add(pending);
    try {
      const [link] = this.#runLog.record.listTasks(request.key, request.sinceRun);
      if (link?.run === this.#owner.run) return await this.#continue(link, request, pending);
      const task = link && (await this.history.read(link.taskId));
      if (link !== undefined && task !== undefined) return await this.#reuseOrRetry({ link, task }, request, pending);
      if (link?.succeeded) return toLostJoin(link, request);
      if (request.keepsFailure)
        throw new ReeveError({ code: 'task_unknown' }, 'It failed in an earlier run, and has no task.');
      return await this.#submit(request, pending);
    } finally {
      this.#pending.delete(pending);
      if (this.#exempt === pending) this.#exempt = undefined;
    }
  }

  /** Resolves when the task has finished. A cancellation of the workflow does not end the wait. */
  awaitEnd(taskId: TaskId): Promise<TaskStatus> {
    return this.#requester.request<TaskStatus>({ do: 'finished', taskId, how: 'found' });
  }

  /**
   * Waits for a task of an earlier run. If it has not succeeded, retries it in place, with the same id and payload, at
   * most once per run of the workflow.
   */
  async complete(link: ChildLink): Promise<TaskStatus> {
    const { taskId } = link;
    if (link.run === this.#owner.run) await this.#resume(link, { isLinked: true });
    else {
      const task = await this.history.read(taskId);
      if (task === undefined) throw new ReeveError({ code: 'task_unknown', taskId }, `its task ${taskId} was deleted`);
      const status = task.status ?? (await this.awaitEnd(taskId));
      if (status.outcome === 'succeeded') return status;
      await this.#resume(this.history.toNextLink({ link, task }), { isLinked: false });
    }
    return this.awaitEnd(taskId);
  }

  /** Ends the task of a step without its clean-up, because no worker is left to run it. */
  async abandon({ key, sinceRun }: TaskLookup, reason: string): Promise<void> {
    const [link] = this.#runLog.record.listTasks(key, sinceRun);
    if (link !== undefined) await this.#cancel(link.taskId, { reason, force: true });
  }

  /** Stops the submits that have not written their task yet, except those of clean-up steps. */
  halt(): void {
    this.#isHalted = true;
    for (const pending of this.#pending) pending.isUnwanted ||= pending.mode === 'run';
  }

  /** Passes the halt on to the nested workflows, and cancels other tasks once they are idle. It spares clean-up steps. */
  stopWaiting(idleTasks: IdleTasks): void {
    this.#idleTasks = idleTasks;
    for (const { stopped } of this.#pending) stopped.resolve(undefined);
  }

  #mustStop({ kind, mode }: PendingTask): boolean {
    return this.#idleTasks !== undefined && kind === 'workflow' && mode === 'run';
  }

  /** Cancels all unfinished tasks except those of clean-up steps. */
  cancelAll(): void {
    this.halt();
    for (const pending of this.#pending) cancelPending(pending);
  }

  /**
   * Awaits the task that an earlier attempt of this run has started. If that attempt retried the task in place, the
   * request is repeated, because the primary may not have applied it yet.
   */
  async #continue(link: ChildLink, request: StepTaskRequest, pending: PendingTask): Promise<FinishedTask> {
    if (link.submittedIn !== undefined && link.submittedIn < link.run && !link.succeeded)
      await this.#resume(link, { isLinked: true, task: request.build('resume') });
    try {
      return await this.#awaitLink(link, pending);
    } catch (error) {
      if (link.succeeded && hasCode(error, 'task_unknown')) return toLostJoin(link, request);
      throw error;
    }
  }

  /**
   * Reuses the outcome of a step's earlier task, or else retries the task under its id. It waits for the task first,
   * which may still be running, for example if the workflow's previous run was lost.
   */
  async #reuseOrRetry(
    { link, task }: EarlierTask,
    request: StepTaskRequest,
    pending: PendingTask,
  ): Promise<FinishedTask> {
    const finished = await this.#awaitLink(link, pending, task.status);
    const { status } = finished;
    const isUsable = status.outcome === 'succeeded' && !task.needsRepair && request.isUsable(status.result);
    if (isUsable || (status.outcome !== 'succeeded' && !link.joined && isSettledChild(status))) return finished;
    if (request.keepsFailure && !task.needsRepair && findCanceller(status) !== 'parent') return finished;
    // It was still running from an earlier run, and this run has just cancelled it.
    if (!task.status && (pending.mode === 'cancel' || this.#mustStop(pending))) return finished;
    // Steps that have shared a task share its retry.
    const shared = await this.history.findSharedRetry({ link, task });
    if (shared === undefined && !this.history.isOwn(link.taskId)) return this.#submit(request, pending);
    const next = shared ?? this.history.toNextLink({ link, task });
    if (shared === undefined) await this.#resume(next, { isLinked: false, task: request.build('resume') });
    else this.#runLog.add(shared);
    return this.#awaitLink(next, pending);
  }

  async #resume(link: ChildLink, { isLinked, task }: { isLinked: boolean; task?: TaskTemplate }): Promise<void> {
    await this.#requester.request({
      do: 'resume_step',
      taskId: link.taskId,
      taskRun: link.taskRun ?? 0,
      entries: isLinked ? [] : [link],
      // A step that has joined the task of another one has no say in its work.
      ...(task && !link.joined && { task: task as unknown as TaskRequest }),
    });
    if (!isLinked) this.#runLog.record.add(link);
  }

  async #submit({ key, build, shard }: StepTaskRequest, pending: PendingTask): Promise<FinishedTask> {
    const { schedule } = this.#owner;
    const task = build('submit') as unknown as TaskRequest;
    const { link } = await this.#runLog.sendWith((entries) =>
      this.#requester.request<StepPlacement>(
        {
          do: 'submit_step',
          task,
          mark: { key },
          entries,
          isUnwanted: () => pending.isUnwanted,
          ...(schedule && { schedule }),
          ...(shard && { shard }),
          ...(pending.mode === 'cleanup' ? { attached: false, cleanUp: true } : { attached: true }),
        },
        () => this.#decideQuota(pending),
      ),
    );
    this.#runLog.record.add(link);
    return this.#awaitLink(link, pending, 'submitted');
  }

  /**
   * Lets one submit at a time exceed the quota. Workflows count towards the quota themselves, so a namespace full of
   * workflows would deadlock if none of them could start a step.
   */
  #decideQuota(pending: PendingTask): ReturnType<QuotaPolicy> {
    if (pending.isUnwanted) return 'give_up';
    this.#exempt ??= pending;
    return this.#exempt === pending ? 'ignore' : 'wait';
  }

  /** @param known the task's status, or that this attempt has submitted it */
  async #awaitLink(
    link: ChildLink,
    pending: PendingTask,
    known?: StepTask['status'] | 'submitted',
  ): Promise<FinishedTask> {
    const { taskId, run, joined: isJoined = false } = link;
    // A joined task is normally left alone on cancellation. The exception is one that another step of this workflow
    // submitted, and that the workflow has retried in place: this step may be the only one that waits for it.
    const isOwn = !isJoined || (readSubmitRun(link) < run && this.history.isOwn(taskId));
    const status =
      typeof known === 'object'
        ? known
        : await (isOwn
            ? this.#awaitOwn(pending, { taskId, how: known ?? 'found' })
            : this.#awaitJoined(pending, taskId));
    // A cancelled fan-out runs no further steps, so it need not wait for the part's descendants. A later retry, or an
    // enclosing workflow, waits for them itself.
    const isLast = this.#isFanOut && pending.mode === 'cancel';
    if (isOwn && status.outcome === 'cancelled' && !isLast) await this.#awaitDescendants(taskId);
    if (isJoined && status.outcome === 'succeeded' && !link.succeeded) this.#runLog.add({ ...link, succeeded: true });
    return { taskId, status, run, isJoined };
  }

  async #awaitOwn(pending: PendingTask, wait: { taskId: TaskId; how: 'submitted' | 'found' }): Promise<TaskStatus> {
    const { cancelled, stopped } = pending;
    void cancelled.promise.then(() => this.#cancel(wait.taskId));
    const ended = new AbortController();
    void stopped.promise.then(() => this.#stop(pending, wait.taskId, ended.signal));
    const status = await this.#requester
      .request<TaskStatus>({ do: 'finished', ...wait })
      .catch(async (error: unknown) => {
        // The task needs a concurrency key that the workflow holds, so its step fails. Cancel the task, or it would
        // start as soon as the workflow finishes and releases the key.
        if (hasCode(error, 'task_deadlock')) await this.#cancel(wait.taskId);
        throw error;
      })
      .finally(() => ended.abort(null));
    // When the workflow is cancelled, the primary may cancel this task before the worker learns of the cancellation.
    // Wait for that notice, so that the workflow ends as cancelled and not as failed in this step.
    if (status.cancellation?.reason === toCascadeReason(this.#owner.taskId))
      await withTimeout(cancelled.promise, CANCELLATION_NOTICE_MS);
    return status;
  }

  async #stop(pending: PendingTask, taskId: TaskId, ended: AbortSignal): Promise<void> {
    if (this.#mustStop(pending)) return this.#cancel(taskId, { reason: toStopReason(this.#owner.taskId) });
    if (pending.kind !== 'handler' || pending.mode !== 'run') return;
    if (await this.#idleTasks?.awaitIdle(taskId, ended)) cancelPending(pending);
  }

  /** A cancelled durable task finishes before its children. The steps after it must not run beside their clean-ups. */
  async #awaitDescendants(taskId: TaskId): Promise<void> {
    for (;;) {
      const stopping = await this.#requester.request<readonly TaskId[]>({ do: 'list_stopping', taskId });
      if (stopping.length === 0) return;
      for (const child of stopping)
        await this.#requester
          .request({ do: 'finished', taskId: child, how: 'found' })
          .catch(ignoreCodes('task_unknown'));
    }
  }

  /** A joined task belongs to another submitter, so a cancellation ends only the wait. */
  async #awaitJoined({ cancelled }: PendingTask, taskId: TaskId): Promise<TaskStatus> {
    const finished = this.#requester.request<TaskStatus>({ do: 'finished', taskId, how: 'joined' });
    finished.catch(() => undefined);
    const status = await Promise.race([finished, cancelled.promise]);
    // After a cancellation, prefer the task's status if it has one: an earlier attempt may have seen it and started
    // later steps, and a replay must reach the same outcome.
    const known = status ?? (await this.history.read(taskId))?.status;
    if (known !== undefined) return known;
    throw new ReeveError(
      { code: 'aborted', taskId },
      `Stopped waiting for the joined task ${taskId}, which keeps running.`,
    );
  }

  /** Never rejects: if the cancellation is refused, the workflow waits for the task. */
  async #cancel(taskId: TaskId, details?: { readonly reason: string; readonly force?: true }): Promise<void> {
    try {
      const reason = toHaltReason(this.#owner.taskId);
      await this.#requester.request({ do: 'cancel', taskId, reason, canceller: 'parent', ...details });
    } catch (error) {
      // Any other error is the abort of this attempt.
      if (error instanceof ReeveError && !hasCode(error, 'task_finished', 'task_unknown'))
        this.#log(`Cannot cancel task ${taskId}: ${error.message}`);
    }
  }
}

function cancelPending(pending: PendingTask): void {
  if (pending.mode !== 'run') return;
  pending.mode = 'cancel';
  pending.cancelled.resolve(undefined);
}

/**
 * Handles a joined task that succeeded and was then deleted by its submitter. The step still succeeds, unless the
 * workflow needs the lost result. @throws ReeveError `task_unknown`
 */
function toLostJoin({ taskId, run, key }: ChildLink, { needsResult }: StepTaskRequest): FinishedTask {
  if (!needsResult)
    return { taskId, run, isJoined: true, status: { outcome: 'succeeded', attempts: 1, finishedAt: 0 } };
  const message = `The joined task ${taskId} was deleted with its result. To run the step again, retry with --from ${readKeyStep(key)}.`;
  throw new ReeveError({ code: 'task_unknown', taskId }, message);
}

function hasCode(error: unknown, ...codes: readonly string[]): boolean {
  return error instanceof ReeveError && codes.includes(error.code);
}
