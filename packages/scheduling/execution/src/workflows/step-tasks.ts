import { isDeepStrictEqual } from 'node:util';
import { type Deferred, deferred } from '@reeve/base';
import { withTimeout } from '@reeve/base/async';
import { childId, expandFanOut } from '@reeve/sdk/child-tasks';
import { type ChildPlacement, type ChildRequest, ReeveError, type TaskReport } from '@reeve/sdk/in-handler';
import {
  findPayloadBlob,
  isSettledChild,
  isWorkflow,
  type ScheduleTick,
  type Shard,
  type TaskId,
  type TaskStatus,
  toCascadeReason,
  toHaltReason,
} from '@reeve/tasks';
import { isRecord, type PastTask, type RunId, type TaskTemplate } from '@reeve/workflows';
import { CANCELLATION_NOTICE_MS } from '../durable/durable-waits.ts';
import type { QuotaPolicy, RetryingRequester } from './retrying-requester.ts';
import { StepOwners, type StepRun } from './step-owners.ts';

/** The workflow task that owns the step tasks. */
export interface Owner extends RunId {
  readonly resumes?: readonly RunId[] | undefined;
  /** The scheduled run that the workflow belongs to. Its steps inherit it. */
  readonly schedule?: ScheduleTick | undefined;
}

type TaskRequest = Extract<ChildRequest, { do: 'submit_step' }>['task'];

/** Identifies the task of a step or item across the runs of a workflow. */
export interface TaskLookup {
  readonly key: string;
  /** The earliest run whose task may be reused. Tasks of older runs saw other upstream results. */
  readonly sinceRun: number;
  /** Whether it has a deduplication key, so that its submit may have joined another task. */
  readonly mayJoin?: boolean;
}

export interface StepTaskRequest extends TaskLookup {
  /** Called only if no earlier task is reused. */
  readonly build: () => TaskTemplate;
  /** Whether the step can use the result of a task that succeeded in an earlier run. */
  readonly isUsable: (result: unknown) => boolean;
  /** `cancel`: it started before the workflow was cancelled. `cleanup`: it keeps running after a cancellation. */
  readonly mode: 'run' | 'cancel' | 'cleanup';
  /** Whether the failed task of an earlier run stands. */
  readonly keepsFailure?: boolean | undefined;
  /** Whether it references a step that may have been undone and run again, with another result. */
  readonly mayHaveNewInput?: boolean | undefined;
  readonly shard?: Shard | undefined;
}

export interface FinishedTask {
  readonly taskId: TaskId;
  readonly status: TaskStatus;
  /** The run of the workflow in which the task ran. Resumed runs have negative numbers. */
  readonly run: number;
  /** Whether it is the task of another submitter, or of another step, with the same deduplication key. */
  readonly isJoined: boolean;
}

interface PendingTask {
  mode: StepTaskRequest['mode'];
  /** Set by a halt. Its submit then gives up if there is no room for the task. */
  isUnwanted: boolean;
  /** Resolves when the mode becomes `cancel`. */
  readonly cancelled: Deferred<undefined>;
}

interface ExistingTask extends Pick<FinishedTask, 'taskId' | 'run'> {
  readonly submittedIn: number;
  readonly report: TaskReport;
  readonly how: 'found' | 'joined';
}

/** Submits, awaits and cancels the tasks of a workflow. */
export class StepTasks {
  readonly #owner: Owner;
  readonly #requester: RetryingRequester;
  readonly #log: (line: string) => void;
  readonly #pending = new Set<PendingTask>();
  readonly #owners = new StepOwners<FinishedTask>();
  /** The one task that a full namespace admits. */
  #exempt: PendingTask | undefined;
  #isHalted = false;
  #runs: Promise<readonly (readonly [number, RunId])[]> | undefined;

  constructor(owner: Owner, requester: RetryingRequester, log: (line: string) => void) {
    this.#owner = owner;
    this.#requester = requester;
    this.#log = log;
  }

  /** The number of this run. */
  get redriven(): number {
    return this.#owner.redriven;
  }

  /** Runs a task to completion. Idempotent: a later attempt of the same run finds the same task. */
  run(request: StepTaskRequest): Promise<FinishedTask> {
    const step: StepRun<FinishedTask> = { outcome: this.#run(request, () => step), isFollowing: false };
    return step.outcome;
  }

  async #run(request: StepTaskRequest, getStep: () => StepRun<FinishedTask>): Promise<FinishedTask> {
    const { mode } = request;
    const pending: PendingTask = { mode, isUnwanted: this.#isHalted && mode !== 'cleanup', cancelled: deferred() };
    if (pending.mode === 'cancel') pending.cancelled.resolve(undefined);
    this.#pending.add(pending);
    try {
      const { redriven } = this.#owner;
      const earlierRuns = request.mayJoin ? (await this.listRuns()).slice(1).map(([, id]) => id) : [];
      if (earlierRuns.length > 0)
        this.#owners.add(
          getStep(),
          earlierRuns.map((id) => childId(id, { key: request.key })),
        );
      // Repeating the submit finds this run's own task, but not one that it has joined.
      const earlier = await this.#findLatest(request, request.mayJoin ? redriven : redriven - 1);
      if (earlier === undefined && request.keepsFailure) throw missingTaskError();
      if (earlier !== undefined) {
        const task = await this.#awaitEarlier(earlier, pending);
        const { status } = task;
        const isOwn = earlier.how !== 'joined';
        const run = await this.#findRunOfOutcome(earlier);
        if (status.outcome === 'succeeded' ? request.isUsable(status.result) : isOwn && isSettledChild(status))
          return { ...task, run };
        if (request.keepsFailure || earlier.run === redriven) return task;
        // A halted run replaces no task that was retried for it, or that it has cancelled.
        const isFinal = run === redriven ? pending.isUnwanted : !earlier.report.status && pending.mode === 'cancel';
        if (isFinal && !(await this.#hasSubmitted(request))) return { ...task, run };
        if (!isOwn) {
          const isSibling = earlierRuns.some(({ taskId }) => taskId === earlier.report.spec.parent);
          const shared =
            isSibling && status.outcome !== 'succeeded'
              ? await this.#owners.follow(getStep(), earlier.taskId)
              : undefined;
          return shared ?? (await this.#submit(request, pending));
        }
        if (status.outcome !== 'succeeded' && (await this.#resume(request, earlier))) {
          const { taskId } = earlier;
          return await this.#awaitTask(pending, { taskId, how: 'found' });
        }
      }
      return await this.#submit(request, pending, earlier);
    } finally {
      this.#pending.delete(pending);
      if (this.#exempt === pending) this.#exempt = undefined;
    }
  }

  /** Whether this run has already started the task, or can reuse that of an earlier run. */
  async exists(lookup: TaskLookup): Promise<boolean> {
    const { redriven } = this.#owner;
    const found = await this.#findLatest(lookup, redriven);
    if (found === undefined) return false;
    const { outcome = 'succeeded' } = found.report.status ?? {};
    return outcome === 'succeeded' || (await this.#findRunOfOutcome(found)) === redriven;
  }

  /** Returns the status of the task that an earlier run has left, unless this run has started one. */
  async findEarlierStatus(lookup: TaskLookup): Promise<TaskStatus | 'missing' | undefined> {
    const { redriven } = this.#owner;
    const found = await this.#findLatest(lookup, redriven);
    if (found === undefined) return 'missing';
    return found.run === redriven ? undefined : found.report.status;
  }

  /** Lists the tasks that the runs up to `untilRun` have submitted for a step or item, newest first. */
  async listPast({ key, sinceRun }: TaskLookup, untilRun: number): Promise<readonly PastTask[]> {
    const past: PastTask[] = [];
    for (let until = untilRun; ; ) {
      const found = await this.#findLatest({ key, sinceRun }, until);
      if (found === undefined) return past;
      const { taskId, submittedIn, report } = found;
      const run = await this.#findRunOfOutcome(found);
      past.push({ taskId, submittedIn, run, status: report.status, wasRetried: report.retried !== undefined });
      until = submittedIn - 1;
    }
  }

  /** Whether the latest submit of a step or item has joined the task of another submitter. */
  async hasJoined(lookup: TaskLookup): Promise<boolean> {
    return (await this.#findLatest({ ...lookup, mayJoin: true }, this.#owner.redriven))?.how === 'joined';
  }

  /** Resolves when the task has finished. A cancellation of the workflow does not end the wait. */
  async awaitPast({ taskId, status }: PastTask): Promise<TaskStatus> {
    return status ?? this.#requester.request<TaskStatus>({ do: 'finished', taskId, how: 'found' });
  }

  /** Unless the task succeeds, retries it once per run, under its own id and so with the same input. */
  async completePast(task: PastTask): Promise<TaskStatus> {
    const status = await this.awaitPast(task);
    if (status.outcome === 'succeeded') return status;
    await this.#requester.request({ do: 'resume_step', taskId: task.taskId, isAnyKind: true });
    return this.awaitPast({ ...task, status: undefined });
  }

  /** Ends the task of a step without its clean-up, because no worker is left to run it. */
  async abandon(lookup: TaskLookup, reason: string): Promise<void> {
    const found = await this.#findLatest(lookup, this.#owner.redriven);
    if (found !== undefined) await this.#cancel(found.taskId, { reason, force: true });
  }

  /** Gives up the submits that wait for room, except those of clean-up steps. */
  halt(): void {
    this.#isHalted = true;
    for (const pending of this.#pending) pending.isUnwanted ||= pending.mode === 'run';
  }

  /** Cancels all unfinished tasks except those of clean-up steps. */
  cancelAll(): void {
    this.halt();
    for (const pending of this.#pending) {
      if (pending.mode !== 'run') continue;
      pending.mode = 'cancel';
      pending.cancelled.resolve(undefined);
    }
  }

  /** Lists the runs whose tasks may be reused, with their numbers, newest first. */
  listRuns(): Promise<readonly (readonly [number, RunId])[]> {
    const { taskId, redriven, resumes = [] } = this.#owner;
    const list = async () => {
      const report = redriven === 0 && resumes.length === 0 ? undefined : await this.#describe(taskId);
      const { freshRun } = report?.retried ?? {};
      const length = redriven - (freshRun ?? 0) + 1;
      const own = Array.from({ length }, (_, age) => [redriven - age, { taskId, redriven: redriven - age }] as const);
      // Only a parent workflow may set `resumes`. Otherwise a submitter could use it to read the results of any workflow.
      const resumed = freshRun !== undefined || report?.spec.parent === undefined ? [] : resumes;
      return [...own, ...resumed.toReversed().map((id, age) => [-1 - age, id] as const)];
    };
    this.#runs ??= list();
    return this.#runs;
  }

  /** A failed task that an operator has retried between two runs counts for the later one. */
  async #findRunOfOutcome({ run, report: { spec, retried } }: ExistingTask): Promise<number> {
    const runs = await this.listRuns();
    const failedIn = runs.find(([, id]) => id.taskId === spec.parent && id.redriven === retried?.failedInRun);
    return failedIn === undefined ? run : Math.max(run, failedIn[0] + 1);
  }

  /** Retries a durable task in place, because a new task would repeat its steps. Returns false for any other task. */
  async #resume(lookup: StepTaskRequest, earlier: ExistingTask): Promise<boolean> {
    const { taskId } = earlier;
    if (hasOutdatedPayload(lookup, earlier)) return false;
    // A worker of an earlier release may have replaced it already.
    if (await this.#hasSubmitted(lookup)) return false;
    return (await this.#requester.request({ do: 'resume_step', taskId })) === true;
  }

  async #hasSubmitted({ key }: TaskLookup): Promise<boolean> {
    return (await this.#describe(childId(this.#owner, { key }))) !== undefined;
  }

  async #submit(
    { key, build, shard }: StepTaskRequest,
    pending: PendingTask,
    earlier?: ExistingTask,
  ): Promise<FinishedTask> {
    const { schedule } = this.#owner;
    const resumes = earlier && isWorkflow(earlier.report.spec) ? await this.#listResumed(earlier) : undefined;
    const task = withResumedRuns(build(), resumes) as unknown as TaskRequest;
    const submitted = this.#requester.request<ChildPlacement>(
      {
        do: 'submit_step',
        task,
        mark: { key },
        isUnwanted: () => pending.isUnwanted,
        ...(schedule && { schedule }),
        ...(shard && { shard }),
        // A join would abandon the work of the predecessor, and a later run would repeat it.
        ...(resumes && { ifTaken: 'refuse' as const }),
        ...(pending.mode === 'cleanup' ? { attached: false, cleanUp: true } : { attached: true }),
      },
      () => this.#decideQuota(pending),
    );
    const placement = await submitted.catch(async (error: unknown): Promise<ChildPlacement> => {
      // A full coordinator also throttles the repeated submit of a task that exists.
      const taskId = childId(this.#owner, { key });
      if (!pending.isUnwanted || (await this.#describe(taskId)) === undefined) throw error;
      return { taskId, how: 'found' };
    });
    return this.#awaitTask(pending, placement);
  }

  async #awaitTask(pending: PendingTask, placement: ChildPlacement): Promise<FinishedTask> {
    const status = await this.#awaitStatus(pending, placement);
    return { taskId: placement.taskId, status, run: this.#owner.redriven, isJoined: placement.how === 'joined' };
  }

  /** Lists the runs of a failed nested workflow and of its predecessors, oldest first. */
  async #listResumed({ taskId, report: { spec, retried } }: ExistingTask): Promise<readonly RunId[]> {
    const length = retried === undefined ? 1 : await this.#requester.request<number>({ do: 'count_runs', taskId });
    const own = Array.from({ length }, (_, redriven) => ({ taskId, redriven }));
    if (retried?.freshRun !== undefined) return own.slice(retried.freshRun);
    const inherited = spec.work.kind === 'handler' && isRecord(spec.work.payload) && spec.work.payload.resumes;
    return [...(Array.isArray(inherited) ? inherited : []), ...own];
  }

  /** Workflows count towards the quota themselves. If they fill it, only their progress makes room. */
  #decideQuota(pending: PendingTask): ReturnType<QuotaPolicy> {
    if (pending.isUnwanted) return 'give_up';
    this.#exempt ??= pending;
    return this.#exempt === pending ? 'ignore' : 'wait';
  }

  async #awaitStatus({ cancelled }: PendingTask, { taskId, how }: ChildPlacement): Promise<TaskStatus> {
    const finished = this.#requester.request<TaskStatus>({ do: 'finished', taskId, how });
    if (how !== 'joined') {
      void cancelled.promise.then(() => this.#cancel(taskId));
      const status = await finished.catch(async (error: unknown) => {
        // Otherwise the task of the failed step would start as soon as the workflow releases its key.
        if (hasCode(error, 'task_deadlock')) await this.#cancel(taskId);
        throw error;
      });
      // The primary may cancel a step before the worker learns of the workflow's cancellation. It must not count as a failure.
      if (status.cancellation?.reason === toCascadeReason(this.#owner.taskId))
        await withTimeout(cancelled.promise, CANCELLATION_NOTICE_MS);
      return status;
    }
    // A joined task belongs to another submitter, so a cancellation ends only the wait.
    finished.catch(() => undefined);
    const status = await Promise.race([finished, cancelled.promise]);
    if (status !== undefined) return status;
    throw new ReeveError(
      { code: 'aborted', taskId },
      `Stopped waiting for the joined task ${taskId}, which keeps running.`,
    );
  }

  /** Never rejects: if the cancellation is refused, the workflow waits for the task. */
  async #cancel(taskId: TaskId, details?: { readonly reason: string; readonly force: true }): Promise<void> {
    try {
      const reason = toHaltReason(this.#owner.taskId);
      await this.#requester.request({ do: 'cancel', taskId, reason, canceller: 'parent', ...details });
    } catch (error) {
      // Any other error is the abort of this attempt.
      if (error instanceof ReeveError && !hasCode(error, 'task_finished', 'task_unknown'))
        this.#log(`Cannot cancel task ${taskId}: ${error.message}`);
    }
  }

  /** A task can outlive its run, for example when the workflow was lost. */
  async #awaitEarlier(found: ExistingTask, pending: PendingTask): Promise<FinishedTask> {
    const { taskId, run, report, how } = found;
    const status = report.status ?? (await this.#awaitStatus(pending, { taskId, how }));
    return { taskId, run, status, isJoined: how === 'joined' };
  }

  async #findLatest({ key, sinceRun, mayJoin }: TaskLookup, untilRun: number): Promise<ExistingTask | undefined> {
    const runs = await this.listRuns();
    for (const [run, id] of runs) {
      if (run > untilRun || run < sinceRun) continue;
      const taskId = childId(id, { key });
      const report = await this.#describe(taskId);
      const joined = report === undefined && mayJoin ? await this.#findJoined(id, taskId) : undefined;
      if (joined !== undefined) return { ...joined, run, submittedIn: run };
      if (report === undefined) continue;
      const { taskId: resumer, redriven } = report.retried?.resumedBy ?? {};
      const resumedIn = runs.find(([, other]) => other.taskId === resumer && other.redriven === redriven);
      return { taskId, report, how: 'found', run: resumedIn?.[0] ?? run, submittedIn: run };
    }
    return undefined;
  }

  async #findJoined(run: RunId, ownId: TaskId): Promise<Omit<ExistingTask, 'run' | 'submittedIn'> | undefined> {
    const taskId = await this.#requester.request<TaskId | undefined>({
      do: 'find_joined',
      taskId: run.taskId,
      childId: ownId,
    });
    const report = taskId && (await this.#describe(taskId));
    return taskId && report && { taskId, report, how: 'joined' };
  }

  async #describe(taskId: TaskId): Promise<TaskReport | undefined> {
    try {
      return await this.#requester.request<TaskReport>({ do: 'describe', taskId });
    } catch (error) {
      if (hasCode(error, 'task_unknown')) return undefined;
      throw error;
    }
  }
}

/** Lets the new task of a nested workflow, sharded task or broadcast reuse the work of its failed predecessor. */
function withResumedRuns(given: TaskTemplate, resumes: readonly RunId[] | undefined): TaskTemplate {
  const task =
    resumes === undefined ? given : (expandFanOut(given as unknown as TaskRequest) as unknown as TaskTemplate);
  if (!isWorkflow({ work: task }) || !isRecord(task.payload)) return task;
  const { resumes: _, ...payload } = task.payload;
  return { ...task, payload: { ...payload, ...(resumes && { resumes }) } };
}

/**
 * A task that resumes keeps its payload, which may hold a result that has been undone since. Such a result comes from a
 * step of this workflow, or through the input of a nested one. A payload in the blob store is not compared.
 */
function hasOutdatedPayload({ mayHaveNewInput = false, build }: StepTaskRequest, earlier: ExistingTask): boolean {
  const { work } = earlier.report.spec;
  if (work.kind !== 'handler' || (!mayHaveNewInput && earlier.submittedIn >= 0)) return false;
  if (findPayloadBlob(work) !== undefined) return mayHaveNewInput;
  return !isDeepStrictEqual(work.payload ?? null, JSON.parse(JSON.stringify(build().payload ?? null)));
}

function missingTaskError(): ReeveError {
  return new ReeveError({ code: 'task_unknown' }, 'The item failed in an earlier run, and has no task.');
}

function hasCode(error: unknown, ...codes: readonly string[]): boolean {
  return error instanceof ReeveError && codes.includes(error.code);
}
