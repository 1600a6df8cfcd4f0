import { setMaxListeners } from 'node:events';
import { abortError, type Failure, toFailure, toSuspension } from '@reeve/attempts/attempt/attempt-result';
import type { AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import type { DurableAnswer, DurableRequest } from '@reeve/attempts/journal/durable-messages';
import { JournalValues } from '@reeve/attempts/values/journal-values';
import type { Clock, Logger } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { type BlobClient, JournalStore, PermitStore, readCancellation, WaitChecker } from '@reeve/task-store';
import {
  type Attempt,
  type AttemptResult,
  type Cancellation,
  completeAttempt,
  type DurableKind,
  findKeepableKeys,
  isCancellation,
  isStopRequest,
  type Layout,
  type WakeConditions,
} from '@reeve/tasks';
import { DurableServer } from '../journals/durable-server.ts';
import { WakeWaiter, type WakeWaiterOptions } from '../journals/wake-waiter.ts';
import type { WorkerPool } from '../pool/worker-pool.ts';
import { type ActiveAssignment, isWorkflow, withCancellation } from './active-assignment.ts';
import { Lateness } from './lateness.ts';
import { prepareRestart } from './prepare-restart.ts';
import type { ProgressWriter } from './progress-writer.ts';
import { checkSuspension, mayDeadlock, type Suspension, type Verdict } from './suspension-gate.ts';

const RECHECK_MS_MIN = 2_000;

export interface DurableAssignmentsOptions extends Pick<WakeWaiterOptions, 'awaitChild'> {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly blobs: BlobClient;
  readonly workerId: string;
  readonly pool: WorkerPool;
  readonly progress: ProgressWriter;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Writes the result of an attempt. */
  readonly finish: (active: ActiveAssignment, result: AttemptResult) => void;
}

/** The state of a durable handler or workflow, from its first request or its cancellation until its result is written. */
interface DurableTask {
  isReleased: boolean;
  /** Ends the wait of a cancelled task for a forced cancellation. */
  forceWait?: AbortController;
  server?: DurableServer;
  cancellation?: Cancellation;
  /** Whether the attempt knew of the cancellation from its start. */
  beganCancelled: boolean;
  /** Present once the attempt has ended, while its suspension is checked or its undo recorded. Aborting it resumes the task. */
  suspending?: AbortController;
}

/** The assignments of a worker session that run durable handlers and workflows: their cancellation and suspension. */
export class DurableAssignments {
  readonly #options: DurableAssignmentsOptions;
  readonly #waiter: WakeWaiter;
  readonly #tasks = new Map<ActiveAssignment, DurableTask>();
  readonly #lateGrants = new Lateness();
  readonly #over = new AbortController();
  #isDraining = false;

  constructor(options: DurableAssignmentsOptions) {
    this.#options = options;
    setMaxListeners(0, this.#over.signal);
    this.#waiter = new WakeWaiter(options);
  }

  /** Whether the assignment has begun to run, and so may have consumed the signal that woke it. */
  hasRun(active: ActiveAssignment): boolean {
    return this.#tasks.get(active)?.server !== undefined;
  }

  /** The run from which the ids of a durable handler's children derive. */
  findFirstRun(active: ActiveAssignment): number | undefined {
    return isWorkflow(active) ? undefined : this.#tasks.get(active)?.server?.firstRun;
  }

  /** Serves a request of the assignment's attempt. Never rejects. */
  answer(active: ActiveAssignment, request: DurableRequest): Promise<DurableAnswer> {
    const task = this.#ensureTask(active);
    if (task.suspending !== undefined) return Promise.resolve({ kind: 'taken' });
    task.server ??= this.#createServer(active, task);
    return task.server.answer(request);
  }

  /** Whether the task has begun, so that it has to run although it is cancelled, to clean up. */
  needsCleanUp(active: ActiveAssignment): boolean {
    const { attemptSpec, hasBegun } = active;
    if (this.#tasks.has(active)) return true;
    // Another console may have run the first steps of an HTTP worker's attempt.
    if (attemptSpec === undefined || !(hasBegun || this.#options.pool.wasDelivered?.(attemptSpec))) return false;
    return isWorkflow(active) || this.#options.pool.handlers.isDurable(attemptSpec);
  }

  /** Whether the task is a workflow, or has begun with a durable handler. */
  isDurable(active: ActiveAssignment): boolean {
    return isWorkflow(active) || this.needsCleanUp(active);
  }

  /** A durable task that has returned would otherwise end as `cancelled`, with all its work done and none undone. */
  discardsResult(active: ActiveAssignment): boolean {
    if (active.assignment.cancel !== 'requested') return false;
    return !this.isDurable(active) || this.#tasks.get(active)?.cancellation?.force === true;
  }

  /** Cancels an attempt. One that has to clean up is only notified, unless the cancellation is forced. */
  cancel(active: ActiveAssignment, cancellation: Cancellation): void {
    const { pool } = this.#options;
    const spec = active.attemptSpec as AttemptSpec;
    if (!this.isDurable(active)) return pool.abort(spec, 'cancelled');
    const task = this.#ensureTask(active);
    if (task.cancellation !== undefined) return;
    task.cancellation = cancellation;
    task.beganCancelled = task.server === undefined && task.suspending === undefined;
    if (cancellation.force === true) return this.#force(active, task);
    task.forceWait = new AbortController();
    if (isWorkflow(active)) pool.abort(spec, isStopRequest(cancellation) ? 'parent_failed' : 'cancelled');
    task.server?.cancel();
    task.suspending?.abort();
    this.#waiter.waitForForce(active.taskId, task.forceWait.signal).then(
      () => this.#force(active, task),
      () => {},
    );
  }

  /** Returns the result to record for an attempt that has left the pool, or undefined if `finish` will be called later. */
  ended(active: ActiveAssignment, result: AttemptResult): AttemptResult | undefined {
    const task = this.#tasks.get(active);
    if (task === undefined) return result;
    // The journal of a task with steps to undo stays open for one more write.
    if (task.server?.undo.isEmpty === true) task.server.close();
    // A handler returns only if the cancellation has interrupted nothing. A workflow that returns has run all its steps.
    const isDone = result.kind === 'succeeded' && !isWorkflow(active);
    const isForced = task.cancellation?.force === true && !isDone;
    const end = isForced
      ? withStart(toFailure(abortError('cancelled')), result)
      : this.#undoFirst(active, task, result);
    return end && this.#checkSuspension(active, task, end);
  }

  /** Resumes a task that would end with steps to undo. Returns undefined if `finish` will be called later. */
  #undoFirst(active: ActiveAssignment, task: DurableTask, ended: AttemptResult): AttemptResult | undefined {
    const { server, cancellation } = task;
    const isAborted = ended.kind === 'failed' && ['worker_lost', 'worker_stopped'].includes(ended.error.code);
    if (server === undefined || server.undo.isEmpty || isAborted) return ended;
    const now = this.#options.clock.now();
    const isFinal = this.#isFinal(active, ended, now);
    const facts = { isCancelled: cancellation !== undefined, incompleteStep: server.incompleteCleanUpStep };
    const { result, entry } = server.undo.decide(ended, { isFinal, now, ...facts });
    if (entry === undefined) return result;
    const suspending = new AbortController();
    task.suspending = suspending;
    void server.answer({ do: 'record', entry }).then(({ kind }) => {
      if (!task.isReleased && kind !== 'taken') this.#options.finish(active, kind === 'done' ? result : ended);
    });
    return undefined;
  }

  #isFinal(active: ActiveAssignment, result: AttemptResult, now: number): boolean {
    const { taskId, assignment, attemptSpec, retry: policy } = active;
    const { workerId } = this.#options;
    const attempt = {
      taskId,
      workerId,
      assignment,
      deferrals: attemptSpec?.deferrals,
      spares: active.retryRecord?.spares,
      ...this.describe(active, result),
    };
    return completeAttempt(attempt, result, { now, policy, random: Math.random }).kind === 'final';
  }

  #checkSuspension(active: ActiveAssignment, task: DurableTask, result: AttemptResult): AttemptResult | undefined {
    const { cancellation } = task;
    if (result.kind === 'succeeded' || result.wake === undefined) return result;
    const suspension = this.#toSuspension(active, task, result.wake);
    if (!mayDeadlock(suspension)) return result;
    const suspending = new AbortController();
    task.suspending = suspending;
    // The attempt may have chosen its conditions before it knew of the cancellation.
    if (this.#isDraining || (cancellation !== undefined && !suspension.isCleaningUp)) suspending.abort();
    const createChecker = () => new WaitChecker(this.#options.client, this.#options.layout);
    void checkSuspension(suspension, createChecker, suspending.signal).then((verdict) => {
      const decided = applyVerdict(result, verdict, this.#options.clock.now());
      const end = task.isReleased ? undefined : this.#undoFirst(active, task, decided);
      if (end !== undefined) this.#options.finish(active, end);
    });
    return undefined;
  }

  /** Returns what the record of a finished attempt has to say about a durable task. */
  describe(
    active: ActiveAssignment,
    result: AttemptResult,
  ): Pick<Attempt, 'durable' | 'isCleaningUp' | 'cleanUp' | 'restart' | 'stepKeys' | 'isUnused'> | undefined {
    if (this.#isCancelledUnbegun(active, result)) return { isUnused: true };
    const task = this.#tasks.get(active);
    if (task === undefined) return undefined;
    const { cancellation, server } = task;
    const failure = server?.undo.finalFailure;
    const step = failure === undefined ? server?.incompleteCleanUpStep : failure.incompleteStep;
    const hasFailedFirst = failure?.isCancelled === false;
    const mustCleanUp =
      cancellation !== undefined && cancellation.force !== true && !isWorkflow(active) && !hasFailedFirst;
    return {
      durable: toKind(active),
      isCleaningUp: isCleaningUp(task),
      cleanUp: mustCleanUp ? { step } : undefined,
      restart: server?.restart,
      stepKeys: server?.heldKeys,
    };
  }

  /**
   * A durable handler is called only after its journal is open. Until then its task looks plain, so a parent would take
   * a cancelled attempt for interrupted work.
   */
  #isCancelledUnbegun(active: ActiveAssignment, result: AttemptResult): boolean {
    if (result.kind !== 'failed' || !isCancellation(result.error)) return false;
    const { attemptSpec, hasBegun } = active;
    if (attemptSpec === undefined || hasBegun || this.findFirstRun(active) !== undefined) return false;
    const { pool } = this.#options;
    return pool.handlers.isDurable(attemptSpec) && pool.wasDelivered?.(attemptSpec) !== true;
  }

  /** Requeues the tasks whose suspension is still being checked. */
  drain(): void {
    this.#isDraining = true;
    for (const [active, { suspending }] of this.#tasks) {
      if (suspending !== undefined) this.#options.finish(active, toSuspension({ until: 0 }));
    }
  }

  /** Stops everything that serves the assignment, because its result is being written or it is gone. */
  release(active: ActiveAssignment): void {
    const task = this.#tasks.get(active);
    if (task === undefined) return;
    this.#tasks.delete(active);
    task.isReleased = true;
    task.forceWait?.abort();
    task.suspending?.abort();
    task.server?.close();
  }

  /** Steps may still be running, so their permits stay until the session is closed. */
  close(): void {
    this.#over.abort();
    for (const active of this.#tasks.keys()) this.release(active);
  }

  #toSuspension(active: ActiveAssignment, task: DurableTask, wake: WakeConditions): Suspension {
    const { taskId, parent, keys = [] } = active;
    const kind = toKind(active);
    return { taskId, parent, kind, wake, keptKeys: findKeepableKeys(keys, kind), isCleaningUp: isCleaningUp(task) };
  }

  #force(active: ActiveAssignment, task: DurableTask): void {
    const cancellation = { ...task.cancellation, force: true } as const;
    task.cancellation = cancellation;
    active.assignment = withCancellation(active.assignment, cancellation);
    if (task.suspending !== undefined) return this.#options.finish(active, toFailure(abortError('cancelled')));
    // A workflow answers `cancelled` by cleaning up.
    this.#options.pool.abort(active.attemptSpec as AttemptSpec, isWorkflow(active) ? 'draining' : 'cancelled');
  }

  #ensureTask(active: ActiveAssignment): DurableTask {
    return this.#tasks.getOrInsertComputed(active, () => ({ isReleased: false, beganCancelled: false }));
  }

  #createServer(active: ActiveAssignment, task: DurableTask): DurableServer {
    const { client, layout, workerId, clock, logger } = this.#options;
    const { taskId, submittedAt, retry: policy, attemptSpec } = active;
    const store = new JournalStore(client, layout, {
      taskId,
      workerId,
      submittedAt,
      run: attemptSpec?.run ?? 0,
      restarts: attemptSpec?.restarts,
      isFirst: !active.hasBegun,
      batch: () => active.batch,
      isActive: () => task.server === server && !task.isReleased,
    });
    const server: DurableServer = new DurableServer({
      taskId,
      retry: policy,
      store,
      values: new JournalValues(this.#options.blobs, taskId),
      holdsSlot: !isWorkflow(active),
      restarts: attemptSpec?.restarts,
      prepareRestart: (next) => prepareRestart(this.#options, active, next),
      waiter: this.#waiter,
      onRunningSteps: (steps) => this.#options.progress.updateSteps(taskId, steps),
      toPermitOptions: () => ({
        ...this.#options,
        taskId,
        fence: active.fence,
        taskKeys: active.keys,
        resumed: active.resumed?.steps,
        store: new PermitStore(client, layout),
        lateness: this.#lateGrants,
        sessionOver: this.#over.signal,
      }),
      clock,
      logger,
      readCancellation: async () => {
        const request = await readCancellation(client, { layout, taskId });
        if (request === undefined || task.isReleased) return request;
        active.assignment = withCancellation(active.assignment, request);
        this.cancel(active, request);
        return request;
      },
    });
    if (task.cancellation !== undefined) server.cancel();
    return server;
  }
}

function toKind(active: ActiveAssignment): DurableKind {
  return isWorkflow(active) ? 'workflow' : 'handler';
}

/** Without proof that the attempt has received its cancellation, the primary resumes the task at once to deliver it. */
function isCleaningUp({ cancellation, beganCancelled, server }: DurableTask): boolean {
  return cancellation !== undefined && (beganCancelled || server?.isCleaningUp === true);
}

function applyVerdict(suspension: Failure, verdict: Verdict, now: number): AttemptResult {
  if (verdict.kind === 'resume') return { ...suspension, wake: { until: 0 } };
  if (verdict.kind === 'suspend') {
    if (verdict.blockedSince === undefined) return suspension;
    // An ancestor may be suspended at this very moment, so the task checks again, at doubling intervals.
    const checkAt = Math.ceil(now + Math.max(RECHECK_MS_MIN, now - verdict.blockedSince));
    return { ...suspension, wake: { ...suspension.wake, until: Math.min(checkAt, suspension.wake?.until ?? checkAt) } };
  }
  const message = `${verdict.message} ${verdict.advice}`;
  return withStart(toFailure({ code: 'handler_failed', errorCode: 'task_deadlock', message }, 'never'), suspension);
}

function withStart(result: AttemptResult, { startedAt }: AttemptResult): AttemptResult {
  return startedAt === undefined ? result : { ...result, startedAt };
}
