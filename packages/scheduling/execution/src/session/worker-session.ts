import { hostname } from 'node:os';
import { CodedError, type Logger } from '@reeve/base';
import { setInterval } from '@reeve/base/timers';
import type { Coordination } from '@reeve/client';
import {
  type AssignedTask,
  type AttemptIdentity,
  BlobClient,
  BlobWaits,
  type CompletionResult,
  type WorkerStore,
} from '@reeve/task-store';
import {
  type Assignment,
  type AttemptResult,
  type Completion,
  completeAttempt,
  hasSerialKey,
  Layout,
  NOT_STARTED,
  type RecordResult,
  type RetryRecord,
  type TaskError,
  type TaskId,
  toWorkerOrigin,
  type WorkerOrigin,
  type WorkerRecord,
} from '@reeve/tasks';
import { abortError, type Failure, toFailure, toSuspension } from '../attempt/attempt-result.ts';
import type { AttemptSpec } from '../attempt/attempt-spec.ts';
import { monotonicMs } from '../attempt/monotonic-clock.ts';
import type { WorkerPool } from '../pool/worker-pool.ts';
import { StreamWriter } from '../streams/stream-writer.ts';
import { AttemptValues } from '../values/attempt-values.ts';
import type { WorkerSettings } from '../worker/worker-options.ts';
import {
  type ActiveAssignment,
  isWorkflow,
  toActiveAssignment,
  toAttempt,
  toAttemptReport,
  validateAssignment,
} from './active-assignment.ts';
import { AssignmentWatcher } from './assignment-watcher.ts';
import { AttemptRequests } from './attempt-requests.ts';
import { CompletionWriter } from './completion-writer.ts';
import { DurableAssignments, type DurableAssignmentsOptions } from './durable-assignments.ts';
import { Lateness } from './lateness.ts';
import { computeLease, type Lease } from './lease.ts';
import { LiveSettings } from './live-settings.ts';
import { logCompletion } from './log-completion.ts';
import { findPinError, isPinnedElsewhere } from './pinned-work.ts';
import { ProgressWriter } from './progress-writer.ts';
import { tryRecordStop } from './record-stop.ts';
import { withHandlerDefaults } from './task-defaults.ts';
import { ValueTransfers } from './value-transfers.ts';
import { workerRecord } from './worker-record.ts';
import { WorkerRegistration } from './worker-registration.ts';

/** An assignment that has not started within this time is handed back, because another worker may be free. */
const HAND_BACK_MS = 1_000;

/** The lease is renewed and the queue is checked at least this often, and this many times per session timeout. */
const TICK_MS_MAX = 1_000;
const TICKS_PER_SESSION = 10;
/** The rate without tasks. A lease lasts more than half a session timeout. */
const TICKS_PER_SESSION_IDLE = 4;

/** Assignments beyond this number are handed back at once. */
const ASSIGNMENTS_MAX = 20_000;

const RESTARTED = { code: 'handler_exited', message: "The handler's process ended before the attempt finished" };

export interface WorkerSessionOptions {
  readonly client: Coordination;
  readonly store: WorkerStore;
  readonly pool: WorkerPool;
  readonly settings: WorkerSettings;
  readonly handlers: () => readonly string[];
  readonly startedAt: number;
  readonly logger: Logger;
  /** Called once when the session is lost or about to expire, before any attempt is stopped. */
  readonly onLost: (reason: string) => void;
  /** Needed only to run durable handlers and workflows. */
  readonly awaitChild?: DurableAssignmentsOptions['awaitChild'];
  /** Needed only to run durable handlers and workflows. */
  readonly nameSkippedUndos?: (taskId: TaskId, error: TaskError, signal: AbortSignal) => Promise<TaskError>;
  /** Shared with the service for child tasks, which also moves large values. */
  readonly blobWaits?: BlobWaits;
  /** Set if the session acts for an HTTP worker. */
  readonly remote?: RemoteWorker;
}

/** An HTTP worker. It is already registered, and the session resumes its assignments. */
export interface RemoteWorker extends Pick<WorkerRecord, 'host' | 'pid'> {
  /** Called when a task is finished, handed back or reassigned. */
  readonly onReleased: (taskId: TaskId, result: CompletionResult | 'handed_back') => void;
}

class WorkerSessionError extends CodedError<{ readonly code: 'session_lost' }> {}

/** One coordinator session of a worker: its registration, its assignments and their results. */
export class WorkerSession {
  readonly workerId: string;
  readonly values: AttemptValues;
  readonly requests: AttemptRequests;
  readonly blobWaits: BlobWaits;
  readonly #origin: WorkerOrigin;
  readonly #options: WorkerSessionOptions;
  readonly #registration: WorkerRegistration;
  readonly #watcher: AssignmentWatcher;
  readonly #writer: CompletionWriter;
  readonly #live: LiveSettings;
  readonly #progress: ProgressWriter;
  readonly #durable: DurableAssignments;
  readonly #transfers: ValueTransfers;
  readonly #streams: StreamWriter;
  readonly #assignments = new Map<TaskId, ActiveAssignment>();
  readonly #lateArrivals = new Lateness();
  #phase: 'accepting' | 'draining' | 'over' = 'accepting';
  #isRegistered = false;
  #lease: Lease;
  #ticker: NodeJS.Timeout | undefined;
  #pace: 'idle' | 'busy' | undefined;
  #unlisten: (() => void) | undefined;

  constructor(options: WorkerSessionOptions) {
    const { client, store, logger, settings } = options;
    this.#options = options;
    this.workerId = store.workerId;
    this.#origin = toWorkerOrigin({ host: options.remote?.host ?? hostname(), labels: settings.labels });
    this.#lease = computeLease(client, settings.graceMs);
    this.#watcher = new AssignmentWatcher({
      client,
      store,
      logger,
      events: {
        assigned: (task) => this.#onAssigned(task),
        changed: (taskId, assignment) => this.#onChanged(taskId, assignment),
        gone: (taskId) => this.#onGone(taskId),
      },
    });
    const onReleased = (taskId: TaskId, result: CompletionResult | 'handed_back') => this.#onReleased(taskId, result);
    this.#writer = new CompletionWriter({
      store,
      logger,
      onReleased,
      identify: (completion) => this.#identify(completion),
    });
    this.#progress = new ProgressWriter({ store, logger });
    const layout = new Layout(settings.root);
    const kind = options.remote === undefined ? 'local' : 'remote';
    this.#registration = new WorkerRegistration({
      store,
      kind,
      logger,
      buildRecord: () => this.#record(),
      countSlots: () => this.slots,
      findSensitive: () => options.pool.handlers?.sensitive,
    });
    this.#streams = new StreamWriter({ client, layout, workerId: this.workerId, kind, logger });
    const onData = () => this.#transfers.noteProgress();
    const waits = options.blobWaits ?? new BlobWaits();
    this.blobWaits = waits;
    waits.listen(() => this.#registration.changedSoon());
    const blobs = new BlobClient({ run: (work) => work(client), layout, tls: settings.tls, onData, waits });
    this.values = new AttemptValues(blobs);
    this.#transfers = new ValueTransfers({
      values: this.values,
      logger,
      discardsResult: (active) => this.#durable.discardsResult(active),
      onSlots: () => this.slotsChanged(),
    });
    const clock = { now: () => this.#registration.clock.now() };
    this.#durable = new DurableAssignments({
      client,
      layout,
      blobs,
      workerId: this.workerId,
      pool: options.pool,
      progress: this.#progress,
      clock,
      logger,
      awaitChild: options.awaitChild ?? (async () => {}),
      finish: (active, result) => this.#finish(active, result),
    });
    this.requests = this.#createRequests(clock);
    const report = options.remote === undefined ? 'on' : 'off';
    this.#live = new LiveSettings({
      handlerQueues: () => options.pool.handlers?.queues ?? [],
      client,
      settings,
      logger,
      onChange: () => this.#onSettings(),
      report,
    });
  }

  #createRequests(clock: { now(): number }): AttemptRequests {
    const { store, logger } = this.#options;
    return new AttemptRequests({
      assignments: this.#assignments,
      isOver: () => this.#phase === 'over',
      store,
      values: this.values,
      transfers: this.#transfers,
      durable: this.#durable,
      streams: this.#streams,
      progress: this.#progress,
      clock,
      logger,
    });
  }

  /** The current maximum number of concurrent attempts. */
  get slots(): number {
    return this.#live.slots + this.#options.pool.extraSlots + this.#transfers.extraSlots;
  }

  /** Publishes the slot count and the handlers after a short delay, which coalesces changes. */
  slotsChanged(): void {
    this.#registration.changedSoon();
  }

  /** Registers the worker, so that the primary assigns it tasks. */
  async begin(): Promise<void> {
    const { client, pool, settings, remote } = this.#options;
    pool.resize(settings.slots);
    pool.renewLease(this.#lease.endMs);
    this.#tickAt('idle');
    this.#unlisten = client.onSession(({ to }) => {
      if (to === 'connected') this.#onReconnected();
      else if (to !== 'suspended') this.#lose(`the session is ${to}`);
    });
    await this.#watcher.open();
    await this.#live.start();
    await this.#registration.open();
    // A session that is lost during `begin` reports that by this rejection only, not by `onLost`.
    if (this.#phase !== 'accepting')
      throw new WorkerSessionError({ code: 'session_lost' }, 'The session was lost during registration');
    this.#isRegistered = true;
    if (remote !== undefined) await this.#watcher.reconcile(() => []).then(() => this.#watcher.settled());
    // The settings may have changed since the record was built.
    this.#registration.publishIfStale();
    const { slots, queues } = this.#live;
    this.#options.logger.info(
      { event: 'worker_registered', workerId: this.workerId, slots, queues, fleet: settings.fleet },
      'worker registered',
    );
  }

  /** Ends the session if this process was paused beyond its lease, without waiting for the next tick. */
  checkLease(): void {
    if (monotonicMs() >= this.#lease.endMs) this.#tick();
  }

  /** Records the result of an attempt. Ignores attempts of earlier sessions. */
  ended(attemptSpec: AttemptSpec, result: AttemptResult): void {
    const active = this.requests.findOpen(attemptSpec);
    const end = active && this.#durable.ended(active, result);
    if (active === undefined || end === undefined) return;
    if (end.kind === 'failed' && end.error.code === 'worker_lost') this.#onAborted(active, end);
    else if (end.kind === 'failed' && end.error.code === 'worker_stopped') this.#onStopped(active, end);
    else if (!this.#storesResult(active) || !this.values.needsStore(end)) this.#finish(active, end);
    else this.#transfers.upload(active, end, (stored) => this.#finish(active, stored));
  }

  /** The console has stored a large result that an HTTP worker has reported, or chosen to keep it inline. */
  #storesResult(active: ActiveAssignment): boolean {
    return this.#options.remote === undefined || this.#durable.hasRun(active);
  }

  /** Accepts no new tasks, requeues those that have not started or only wait, and waits until all results are recorded. */
  async drain(): Promise<void> {
    if (this.#phase !== 'accepting') return;
    this.#phase = 'draining';
    const { pool } = this.#options;
    // The phase is only a hint for the primary. Tasks that it still assigns are handed back.
    this.#registration.publish();
    this.#durable.drain();
    this.#handBack(pool.takeUnstarted());
    this.#handBack(this.#transfers.downloading);
    pool.requeueWaiting?.();
    await pool.idle();
    await this.flushed();
  }

  /** The number of unfinished at-most-once tasks. */
  get once(): number {
    let once = 0;
    for (const { assignment, phase } of this.#assignments.values()) {
      if (phase === 'open' && assignment.repeat === 'once') once += 1;
    }
    return once;
  }

  /** Aborts repeatable tasks, and waits until the results of the at-most-once tasks are recorded. */
  async drainOnce(): Promise<void> {
    const { pool } = this.#options;
    for (const active of this.#assignments.values()) {
      if (active.attemptSpec === undefined || active.assignment.repeat !== 'repeatable') continue;
      if (this.#transfers.find(active) === undefined) pool.abort(active.attemptSpec, 'draining');
      else this.#onStopped(active, toFailure(abortError('draining')));
    }
    await pool.idle();
    await this.flushed();
  }

  /** Resolves when all results are written. */
  flushed(): Promise<void> {
    return this.#transfers.settled()?.then(() => this.#writer.flushed()) ?? this.#writer.flushed();
  }

  /** Like `end`, for a graceful stop: the primary does not report the remaining assignments as lost. Never rejects. */
  async leave(): Promise<void> {
    if (this.#phase === 'over') return;
    const { client, settings, logger } = this.#options;
    const isIdle = [...this.#assignments.values()].every(({ phase }) => phase === 'returning');
    this.end();
    const layout = new Layout(settings.root);
    await tryRecordStop(client, { layout, workerId: this.workerId, stop: isIdle ? 'idle' : 'busy', logger });
  }

  /** Stops all writes. Remaining assignments are reassigned when the client closes its session. */
  end(): void {
    this.#phase = 'over';
    clearInterval(this.#ticker);
    this.#registration.close();
    this.#unlisten?.();
    this.#watcher.close();
    this.#writer.stop();
    this.#live.stop().catch(() => undefined);
    this.#progress.stop();
    this.#durable.close();
    this.#transfers.close();
    this.#streams.close();
    this.#assignments.clear();
  }

  #onSettings(): void {
    this.#options.pool.resize(this.#live.slots);
    this.#registration.changed();
  }

  #onAssigned(task: AssignedTask): void {
    const { taskId, assignment } = task;
    if (assignment.kind === 'unreadable') return this.#rejectUnreadable(taskId, assignment.error.message);
    const previous = this.#assignments.get(taskId);
    if (assignment.kind !== 'found' || previous?.czxid === assignment.czxid) return;
    // If the task is unknown, its batch was dissolved before this worker read it, and the attempt has yet to start.
    const wasKnown = previous !== undefined || task.attempt === 'over';
    if (assignment.value.batch !== undefined && wasKnown) return this.#onBatchDissolved(taskId, assignment);
    if (this.#writer.has(taskId)) return this.#watcher.defer(task);
    if (previous !== undefined) this.#onGone(taskId);
    this.#registration.observeTime(assignment.ctime);
    const receiver = { workerId: this.workerId, release: this.#origin.release };
    const active = toActiveAssignment(withHandlerDefaults(task, this.#options.pool), receiver, performance.now());
    this.#assignments.set(taskId, active);
    if (this.#pace === 'idle') this.#tick();
    if (this.#phase !== 'accepting' || this.#assignments.size > ASSIGNMENTS_MAX) return this.#handBackOne(active);
    if (this.#isLate(active, assignment.ctime)) return this.#handBackOne(active);
    if (isPinnedElsewhere(task, receiver.release)) return this.#handBackOne(active);
    const { settings, pool } = this.#options;
    const error =
      validateAssignment(task, this.workerId, settings.commands) ?? findPinError(task, receiver.release, pool);
    if (active.assignment.cancel === 'requested' && !this.#durable.needsCleanUp(active)) this.#cancelUnstarted(active);
    else if (error !== undefined) this.#failUnstarted(active, error);
    else if (active.attemptSpec !== undefined) this.#prepare(active, active.attemptSpec, task);
  }

  /** Downloads large values before the attempt takes a slot, and so before an at-most-once start is recorded. */
  #prepare(active: ActiveAssignment, spec: AttemptSpec, { spec: stored }: AssignedTask): void {
    const { pool } = this.#options;
    if (!this.values.needsLoad(spec) || pool.wasDelivered?.(spec) === true) return this.#start(active, spec);
    const isOrdered = stored.kind === 'found' && (hasSerialKey(stored.value) || stored.value.unique !== undefined);
    this.#transfers.download(active, {
      isCached: isWorkflow(active) || pool.handlers?.isDurable(spec) === true,
      mayDefer: !active.hasBegun && !isOrdered,
      toFinalError: async (error, signal) =>
        (await this.#options.nameSkippedUndos?.(active.taskId, error, signal)) ?? error,
      onEnd: (end) => {
        if (end.kind === 'fail') this.#endWithoutInput(active, end.error);
        else if (end.kind === 'start') this.#start(active, spec);
        else if (end.kind !== 'defer') this.#handBackOne(active);
        else
          this.#handBackOne(active, {
            ...NOT_STARTED,
            notBefore: Math.ceil(this.#registration.clock.now() + end.delayMs),
            lastError: end.error,
          });
      },
    });
  }

  #endWithoutInput(active: ActiveAssignment, error: TaskError): void {
    if (active.assignment.cancel !== 'requested') return this.#failUnstarted(active, error);
    const { code, message } = abortError('cancelled');
    this.#finish(
      active,
      toFailure({ ...error, code, message: `${message}; its clean-up could not run: ${error.message}` }),
    );
  }

  #start(active: ActiveAssignment, spec: AttemptSpec): void {
    this.#options.pool.add(spec);
    if (active.phase === 'open' && active.assignment.cancel === 'requested') this.#cancel(active);
  }

  /** Stops everything that serves the assignment. */
  #release(active: ActiveAssignment): void {
    this.#durable.release(active);
    this.#transfers.release(active);
    this.#streams.release(active);
  }

  /**
   * The primary has turned a task of a batch into an assignment of its own. A running attempt continues. If the attempt
   * has finished, its result is already written, and the assignment is handed back.
   */
  #onBatchDissolved(taskId: TaskId, assignment: Extract<RecordResult<Assignment>, { kind: 'found' }>): void {
    const active = this.#assignments.get(taskId);
    if (active === undefined || active.batch !== assignment.value.batch) return this.#writer.handBack([taskId]);
    active.batch = undefined;
    active.czxid = assignment.czxid;
    if (active.phase !== 'open') active.hasLeftoverAssignment = true;
    this.#onChanged(taskId, assignment);
  }

  #onChanged(taskId: TaskId, assignment: RecordResult<Assignment>): void {
    const active = this.#assignments.get(taskId);
    if (active?.phase !== 'open' || assignment.kind !== 'found' || assignment.czxid !== active.czxid) return;
    if (assignment.value.cancel !== 'requested' || active.attemptSpec === undefined) return;
    active.assignment = assignment.value;
    const transfer = this.#transfers.find(active);
    // A durable task whose result is being uploaded has to watch for a forced cancellation.
    if (transfer === undefined || (transfer === 'upload' && this.#durable.isDurable(active))) this.#cancel(active);
    else if (transfer === 'download' && !this.#durable.needsCleanUp(active)) this.#cancelUnstarted(active);
  }

  #cancel(active: ActiveAssignment): void {
    const { taskId, assignment } = active;
    this.#options.logger.info(
      { event: 'cancel_requested', workerId: this.workerId, taskId },
      'cancelling a running task',
    );
    this.#durable.cancel(active, assignment.cancellation ?? {});
  }

  /** The assignment was removed by another process: the worker knows of its own writes before their events arrive. */
  #onGone(taskId: TaskId): void {
    const active = this.#assignments.get(taskId);
    if (active?.phase !== 'open') return;
    this.#assignments.delete(taskId);
    this.#release(active);
    this.#options.remote?.onReleased(taskId, 'taken');
    this.#options.logger.warn(
      { event: 'assignment_removed', workerId: this.workerId, taskId },
      'the assignment was removed; aborting the attempt',
    );
    if (active.attemptSpec !== undefined) this.#options.pool.abort(active.attemptSpec, 'session_lost');
  }

  /** Whether a rate-limited task arrived too late for the tokens taken at its assignment. */
  #isLate(active: ActiveAssignment, since: number): boolean {
    const allowedMs = active.assignment.startWithinMs;
    return (
      allowedMs !== undefined && this.#lateArrivals.isLate({ since, now: this.#registration.clock.now() }, allowedMs)
    );
  }

  #cancelUnstarted(active: ActiveAssignment): void {
    this.#finish(active, toFailure(abortError('cancelled')));
  }

  #failUnstarted(active: ActiveAssignment, error: TaskError): void {
    this.#finish(active, toFailure(error, 'never'));
  }

  #finish(active: ActiveAssignment, result: AttemptResult): void {
    const { startedAt } = result;
    const now = this.#registration.clock.now();
    const started = startedAt === undefined ? undefined : now - Math.max(0, Date.now() - startedAt);
    const plain = toAttempt(active, result, { workerId: this.workerId, origin: this.#origin, startedAt: started });
    const durable = this.#durable.describe(active, result);
    const attempt =
      durable === undefined ? plain : { ...plain, ...durable, progress: this.#progress.find(active.taskId) };
    const completion = completeAttempt(attempt, result, {
      now,
      lagMs: this.#registration.lagMs,
      random: Math.random,
      policy: active.retry,
    });
    active.phase = 'ending';
    if (completion.kind === 'final') this.blobWaits.forget(active.taskId);
    this.#release(active);
    active.report = toAttemptReport(active, { attempt, result, completion }, now);
    this.#writer.finish(completion);
    logCompletion(this.#options.logger, { attempt, result, completion });
  }

  /**
   * Handles an attempt that the worker itself aborted. While draining, a repeatable task is reassigned, and an
   * at-most-once task is left to the primary. Otherwise the lease has expired and nothing may be written. The session
   * then has to end, or the assignment would stay for ever.
   */
  #onAborted(active: ActiveAssignment, end: Failure): void {
    if (this.#phase === 'draining' && active.assignment.repeat === 'repeatable') {
      return this.#finish(active, { ...end, retry: 'reassign' });
    }
    this.#assignments.delete(active.taskId);
    this.#release(active);
    if (this.#phase === 'accepting') this.#lose('an attempt was killed because its lease expired');
  }

  /** Handles an attempt that a shutdown has interrupted. The primary takes back an at-most-once task that never started. */
  #onStopped(active: ActiveAssignment, end: Failure): void {
    const isReturned = this.#options.remote !== undefined && end.retry === 'reassign';
    if (active.assignment.repeat === 'repeatable' || isReturned) this.#finish(active, { ...end, retry: 'reassign' });
    else if (end.startedAt === undefined) this.#assignments.delete(active.taskId);
    else this.#finish(active, { ...end, retry: 'never' });
  }

  /** @param deferral the record that delays a task that has not begun */
  #handBackOne(active: ActiveAssignment, deferral?: RetryRecord): void {
    // The wake conditions in its retry record may no longer hold, so that record has to be replaced.
    if (this.#durable.hasRun(active)) return this.#finish(active, toSuspension({ until: 0 }));
    // Only a retry record makes the next worker look for chunks to void.
    if (this.#streams.has(active)) return this.#finish(active, toFailure(RESTARTED, 'reassign'));
    const { taskId, batch } = active;
    active.phase = 'returning';
    this.#release(active);
    if (batch === undefined && deferral === undefined) this.#writer.handBack([taskId]);
    else this.#writer.finish({ kind: 'retry', taskId, record: deferral ?? NOT_STARTED, batch });
  }

  #handBack(specs: readonly AttemptSpec[]): void {
    for (const { taskId } of specs) {
      const active = this.#assignments.get(taskId);
      if (active?.phase === 'open') this.#handBackOne(active);
    }
    if (specs.length === 0) return;
    const facts = { workerId: this.workerId, count: specs.length };
    this.#options.logger.info({ event: 'tasks_handed_back', ...facts }, 'handed back tasks that had not started');
  }

  #rejectUnreadable(taskId: TaskId, reason: string): void {
    this.#options.logger.error(
      { event: 'assignment_unreadable', workerId: this.workerId, taskId, reason },
      'cannot read an assignment; handing it back',
    );
    this.#writer.handBack([taskId]);
  }

  #identify({ taskId, batch }: Completion): AttemptIdentity {
    const active = this.#assignments.get(taskId);
    const fence = batch === undefined ? active?.czxid : active?.fence;
    return { taskId, batch, fence: fence ?? 0, run: active?.attemptSpec?.redriven };
  }

  #onReleased(taskId: TaskId, result: CompletionResult | 'handed_back'): void {
    const active = this.#assignments.get(taskId);
    const report = active?.report;
    this.#assignments.delete(taskId);
    if (active?.hasLeftoverAssignment === true) this.#writer.handBack([taskId]);
    this.#progress.forget(taskId);
    this.#options.remote?.onReleased(taskId, result);
    if (result === 'written' && report !== undefined) this.#options.settings.onAttempt(report);
    // Last, because this may start the next attempt of the task.
    this.#watcher.released(taskId);
    if (result !== 'taken') return;
    this.#options.logger.warn(
      { event: 'result_discarded', workerId: this.workerId, taskId },
      'the task was reassigned before its attempt finished; discarding the result',
    );
  }

  #tick(): void {
    if (this.#phase === 'over') return;
    const { pool, client, settings } = this.#options;
    const nowMs = monotonicMs();
    // Checks the old lease first: if this process was paused beyond it, the runners have killed themselves.
    if (nowMs >= this.#lease.endMs) return this.#lose('the lease expired');
    this.#lease = computeLease(client, settings.graceMs);
    if (nowMs >= this.#lease.stopMs) return this.#lose('the coordinator did not respond in time');
    pool.renewLease(this.#lease.endMs);
    this.#handBack(pool.takeWaiting(performance.now() - HAND_BACK_MS));
    if (client.state === 'connected') this.#registration.publishIfStale();
    this.#tickAt(this.#assignments.size === 0 ? 'idle' : 'busy');
  }

  /** An idle worker ticks less often, because waking the runners is most of its CPU time. */
  #tickAt(pace: 'idle' | 'busy'): void {
    if (this.#pace === pace) return;
    this.#pace = pace;
    clearInterval(this.#ticker);
    const { sessionTimeoutMs } = this.#options.client;
    const busyMs = Math.min(TICK_MS_MAX, sessionTimeoutMs / TICKS_PER_SESSION);
    this.#ticker = setInterval(
      () => this.#tick(),
      pace === 'busy' ? busyMs : sessionTimeoutMs / TICKS_PER_SESSION_IDLE,
    );
  }

  #onReconnected(): void {
    this.#options.logger.info(
      { event: 'worker_reconnected', workerId: this.workerId },
      'reconnected to the coordinator',
    );
    this.#writer.wake();
    this.#registration.reconnected();
    void this.#watcher.reconcile(() => this.#assignments.values());
  }

  #record(): WorkerRecord {
    const { settings, handlers, startedAt } = this.#options;
    const { queues } = this.#live;
    const phase = this.#phase === 'accepting' ? 'accepting' : 'draining';
    const {
      hasDurableFallback,
      onceNames: onceHandlers,
      pinnedNames: pinnedHandlers,
    } = this.#options.pool.handlers ?? {};
    const state = { handlers: handlers(), startedAt, phase, hasDurableFallback, onceHandlers, pinnedHandlers } as const;
    const record = workerRecord({ ...settings, slots: this.slots, queues }, state);
    const { remote } = this.#options;
    // HTTP workers cannot run workflows.
    const workflows = remote === undefined ? { workflows: 'run' as const } : {};
    const blocked = this.#options.pool.hasBlockedHolder === true && { hasBlockedHolder: true as const };
    const awaitingStore = this.#transfers.stalled;
    const awaitingBlob = this.blobWaits.taskIds;
    const stalled = {
      ...(awaitingStore.length > 0 && { awaitingStore }),
      ...(awaitingBlob.length > 0 && { awaitingBlob }),
    };
    return { ...record, ...workflows, ...blocked, ...stalled, host: this.#origin.host, pid: remote?.pid ?? record.pid };
  }

  #lose(reason: string): void {
    if (this.#phase === 'over') return;
    const unwritten = this.#assignments.size;
    this.end();
    this.#options.logger.warn(
      { event: 'worker_session_lost', workerId: this.workerId, unwritten, reason },
      'worker session lost; aborting its tasks',
    );
    if (this.#isRegistered) this.#options.onLost(reason);
  }
}
