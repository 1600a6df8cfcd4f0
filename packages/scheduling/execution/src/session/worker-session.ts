import { hostname } from 'node:os';
import { type Backoff, backoffMs, type Clock, CodedError, codeOf, type Logger, messageOf } from '@reeve/base';
import { retry } from '@reeve/base/async';
import { setInterval, setTimeout, sleep } from '@reeve/base/timers';
import { type Coordination, monotonicClock } from '@reeve/client';
import type { AssignedTask, AttemptIdentity, CompletionResult, WorkerStore } from '@reeve/task-store';
import type { Completion } from '@reeve/tasks';
import {
  type Assignment,
  type AttemptResult,
  completeAttempt,
  coordinatorClock,
  LOG_BYTES_MAX,
  type RecordResult,
  type TaskError,
  type TaskId,
  toWorkerOrigin,
  type WorkerOrigin,
  type WorkerRecord,
} from '@reeve/tasks';
import { abortError, type Failure, toFailure } from '../attempt/attempt-result.ts';
import type { AttemptSpec } from '../attempt/attempt-spec.ts';
import type { OutputPiece, SaveAnswer } from '../attempt/messages.ts';
import { monotonicMs } from '../attempt/monotonic-clock.ts';
import { OutputTail } from '../attempt/output-tail.ts';
import type { StartAnswer } from '../pool/start-gate.ts';
import type { WorkerPool } from '../pool/worker-pool.ts';
import type { WorkerSettings } from '../worker/worker-options.ts';
import {
  type ActiveAssignment,
  attemptOf,
  isBegunWorkflow,
  reportOf,
  toActiveAssignment,
  validateAssignment,
} from './active-assignment.ts';
import { AssignmentWatcher } from './assignment-watcher.ts';
import { CompletionWriter } from './completion-writer.ts';
import { computeLease, type Lease } from './lease.ts';
import { LiveSettings } from './live-settings.ts';
import { logCompletion } from './log-completion.ts';
import { ProgressWriter } from './progress-writer.ts';
import { workerRecord } from './worker-record.ts';

/** An assignment that has not started for so long, milliseconds, is handed back: perhaps another worker is free. */
const HAND_BACK_MS = 1_000;

/** How often the lease is renewed and the queue looked through, milliseconds: at most, and per session time-out. */
const TICK_MS_MAX = 1_000;
const TICKS_PER_SESSION = 10;
/** While it has no task: a lease lasts for more than half a session after each. */
const TICKS_PER_SESSION_AT_REST = 4;

/** Changes of the slots are told at most so often, milliseconds. */
const SLOTS_PAUSE_MS = 20;
/** Assignments held at a time; more are handed back at once. */
const HOLDINGS_MAX = 20_000;

const retryBackoff: Backoff = { baseMs: 50, factor: 2, ceilingMs: 2_000, jitter: 0.5 };

/** What a task leaves behind that was given in a batch and goes back. */
const NOT_STARTED = { attempts: 0, workersLost: 0, notBefore: 0 };

/** What a session of a worker is made of. */
export interface WorkerSessionOptions {
  readonly client: Coordination;
  readonly store: WorkerStore;
  readonly pool: WorkerPool;
  readonly settings: WorkerSettings;
  readonly handlers: () => readonly string[];
  readonly startedAt: number;
  readonly logger: Logger;
  /** The session is lost, or may be before long: called once, before anything is stopped. */
  readonly onLost: (reason: string) => void;
  /** Whom it stands for, if that is no worker of this process. */
  readonly remote?: RemoteWorker;
}

/** A worker elsewhere, which is registered already: the session goes on with what it was given. */
export interface RemoteWorker extends Pick<WorkerRecord, 'host' | 'pid'> {
  /** A task that it has ended or given back is its own no more. */
  readonly onReleased: (taskId: TaskId, result: CompletionResult | 'handed_back') => void;
}

/** A session that could not begin. */
class WorkerSessionError extends CodedError<{ readonly code: 'session_lost' }> {}

/** A worker for the length of one session: its registration, its assignments, and what comes of them. */
export class WorkerSession {
  readonly workerId: string;
  readonly #place: WorkerOrigin;
  readonly #parts: WorkerSessionOptions;
  readonly #intake: AssignmentWatcher;
  readonly #writer: CompletionWriter;
  readonly #live: LiveSettings;
  readonly #progress: ProgressWriter;
  readonly #holdings = new Map<TaskId, ActiveAssignment>();
  #phase: 'accepting' | 'draining' | 'over' = 'accepting';
  #hasBegun = false;
  /** Whether the servers know what the worker says of itself. */
  #announced: 'all' | 'not yet' = 'all';
  /** The coordinators', once the worker is registered: its own may be wrong by hours. */
  #clock: Clock = monotonicClock;
  #lease: Lease;
  #ticker: NodeJS.Timeout | undefined;
  #pace: 'rest' | 'work' | undefined;
  #telling: NodeJS.Timeout | undefined;
  #unlisten: (() => void) | undefined;

  constructor(parts: WorkerSessionOptions) {
    const { client, store, logger, settings } = parts;
    this.#parts = parts;
    this.workerId = store.workerId;
    this.#place = toWorkerOrigin({ host: parts.remote?.host ?? hostname(), labels: settings.labels });
    this.#lease = computeLease(client, settings.graceMs);
    this.#intake = new AssignmentWatcher({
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
    const report = parts.remote === undefined ? 'on' : 'off';
    this.#live = new LiveSettings({ client, settings, logger, onChange: () => this.#onSettings(), report });
  }

  /** How many attempts may run at the same time now. */
  get slots(): number {
    return this.#live.slots + this.#parts.pool.extraSlots;
  }

  /** Attempts have begun to wait for other tasks, or go on: there is room for more, or less. Several changes are told as one. */
  slotsChanged(): void {
    this.#telling ??= setTimeout(() => {
      this.#telling = undefined;
      this.#announced = 'not yet';
      if (this.#phase !== 'over') this.#catchUp();
    }, SLOTS_PAUSE_MS);
  }

  /** Registers the worker: it is given tasks from now on. */
  async begin(): Promise<void> {
    const { client, pool, settings, store, remote } = this.#parts;
    pool.resize(settings.slots);
    pool.renewLease(this.#lease.endMs);
    this.#tickAt('rest');
    this.#unlisten = client.onSession(({ to }) => {
      if (to === 'connected') this.#onReconnected();
      else if (to !== 'suspended') this.#lose(`the session is ${to}`);
    });
    await this.#intake.open();
    await this.#live.start();
    this.#announced = 'all';
    await (remote === undefined ? this.#register() : store.update(this.#record()));
    const ownMs = monotonicClock.now();
    const theirMs = await store.announcedAt();
    if (theirMs !== undefined) this.#clock = coordinatorClock({ theirMs, ownMs }, monotonicClock);
    // Lost before it had begun: whoever begins it is told by this, and only by this.
    if (this.#phase !== 'accepting') throw new WorkerSessionError({ code: 'session_lost' }, 'the session did not last');
    this.#hasBegun = true;
    if (remote !== undefined) await this.#intake.reconcile(() => []).then(() => this.#intake.settled());
    // They may have changed since the record was made.
    this.#catchUp();
    const { slots, queues } = this.#live;
    this.#parts.logger.info(
      { event: 'worker_registered', workerId: this.workerId, slots, queues, fleet: settings.fleet },
      'worker registered',
    );
  }

  /** After a lost reply the registration may exist. The worker id is random, so an existing registration is this one. */
  #register(): Promise<void> {
    const register = () =>
      this.#parts.store.register(this.#record()).catch((error: unknown) => {
        if (codeOf(error) !== 'node_exists') throw error;
      });
    return retry(register, {
      backoff: retryBackoff,
      onError: (error) => {
        if (codeOf(error) !== 'connection_loss' || this.#phase === 'over') throw error;
      },
    });
  }

  /** Announces a start for as long as it takes; one of an earlier session is withheld. */
  async announceStart({ taskId, workerId, fence }: AttemptSpec): Promise<StartAnswer> {
    for (let failures = 1; this.#phase !== 'over' && workerId === this.workerId; failures += 1) {
      try {
        return await this.#parts.store.announceStart({ taskId, fence });
      } catch (error) {
        const waitMs = backoffMs(retryBackoff, failures, Math.random);
        const facts = { workerId, taskId, code: codeOf(error), reason: messageOf(error), waitMs };
        this.#parts.logger.warn(
          { event: 'start_not_announced', ...facts },
          'cannot announce the start of a task; retrying',
        );
        await sleep(waitMs);
      }
    }
    return 'withheld';
  }

  /** Writes a state for the next attempt, for as long as it takes; `taken` when the task is no longer this worker's. */
  async save({ taskId, attempt, checkpoint }: AttemptSpec, state: unknown): Promise<SaveAnswer> {
    const holding = this.#holdings.get(taskId);
    const isActive = () => holding?.phase === 'open' && this.#holdings.get(taskId) === holding;
    for (let failures = 1; holding !== undefined && isActive(); failures += 1) {
      try {
        const answer = await this.#parts.store.save({ taskId, batch: holding.batch, isActive }, { state, attempt });
        if (answer === 'saved' && checkpoint !== undefined) checkpoint.state = state;
        return answer;
      } catch (error) {
        const waitMs = backoffMs(retryBackoff, failures, Math.random);
        const facts = { workerId: this.workerId, taskId, code: codeOf(error), reason: messageOf(error), waitMs };
        this.#parts.logger.warn({ event: 'state_not_saved', ...facts }, 'cannot save the state of a task; retrying');
        await sleep(waitMs);
      }
    }
    return 'taken';
  }

  /** Shows how far an attempt is. */
  tellProgress(
    { taskId }: AttemptSpec,
    { fraction, note }: { readonly fraction: number; readonly note: string },
  ): void {
    if (this.#holdings.get(taskId)?.phase !== 'open') return;
    this.#progress.tell(taskId, { fraction, ...(note !== '' && { note }), at: this.#clock.now() });
  }

  /** Keeps the end of what an attempt writes, for those who ask later. */
  onOutput({ taskId, work }: AttemptSpec, pieces: readonly OutputPiece[]): void {
    const holding = this.#holdings.get(taskId);
    // A command leaves that with its result.
    if (holding?.phase !== 'open' || work.kind === 'command') return;
    holding.output ??= new OutputTail(LOG_BYTES_MAX);
    for (const { text } of pieces) holding.output.push(Buffer.from(text));
  }

  /** Takes an execution's end; one of an earlier session is not known here. */
  ended(execution: AttemptSpec, end: AttemptResult): void {
    const holding = this.#holdings.get(execution.taskId);
    if (holding === undefined || holding.execution !== execution || holding.phase !== 'open') return;
    if (end.kind === 'failed' && end.error.code === 'worker_lost') this.#abandoned(holding, end);
    else this.#finish(holding, end);
  }

  /** Takes nothing new, hands back what has not started, and waits until what runs has ended and is written. */
  async drain(): Promise<void> {
    if (this.#phase !== 'accepting') return;
    this.#phase = 'draining';
    const { pool } = this.#parts;
    // The phase is advice for the primary; what it assigns nevertheless is handed back.
    this.#announce();
    this.#handBack(pool.takeUnstarted());
    await pool.idle();
    await this.#writer.flushed();
  }

  /** How many tasks it has that may run only once. */
  get once(): number {
    let once = 0;
    for (const { assignment, phase } of this.#holdings.values()) {
      if (phase === 'open' && assignment.repeat === 'once') once += 1;
    }
    return once;
  }

  /** Stops what can run elsewhere, and waits until the rest, which may run only once, has ended and is written. */
  async drainOnce(): Promise<void> {
    const { pool } = this.#parts;
    for (const { execution, assignment } of this.#holdings.values()) {
      if (execution !== undefined && assignment.repeat === 'repeatable') pool.abort(execution, 'draining');
    }
    await pool.idle();
    await this.#writer.flushed();
  }

  /** Resolves when nothing is left to be written. */
  flushed(): Promise<void> {
    return this.#writer.flushed();
  }

  /** Ends it: nothing is written any more. What is still assigned moves on when the session is closed. */
  end(): void {
    this.#phase = 'over';
    clearInterval(this.#ticker);
    clearTimeout(this.#telling);
    this.#unlisten?.();
    this.#intake.close();
    this.#writer.stop();
    this.#live.stop().catch(() => undefined);
    this.#progress.stop();
    this.#holdings.clear();
  }

  /** The configuration wants something else. */
  #onSettings(): void {
    this.#parts.pool.resize(this.#live.slots);
    this.#announced = 'not yet';
    this.#catchUp();
  }

  #catchUp(): void {
    if (this.#hasBegun && this.#announced === 'not yet') this.#announce();
  }

  /** Tells the primary what the worker is now; when that fails, again as soon as a server is in touch. */
  #announce(): void {
    const { store, logger } = this.#parts;
    this.#announced = 'all';
    store.update(this.#record()).catch((error: unknown) => {
      this.#announced = 'not yet';
      const facts = { workerId: this.workerId, code: codeOf(error), reason: messageOf(error) };
      logger.warn({ event: 'registration_outdated', ...facts }, "cannot update the worker's registration; retrying");
    });
  }

  #onAssigned(task: AssignedTask): void {
    const { taskId, assignment } = task;
    if (assignment.kind === 'unreadable') return this.#refuse(taskId, assignment.error.message);
    const held = this.#holdings.get(taskId);
    if (assignment.kind !== 'found' || held?.czxid === assignment.czxid) return;
    // Otherwise its batch was gone before it was read here, and the attempt is still to begin.
    const wasKnown = held !== undefined || task.attempt === 'over';
    if (assignment.value.batch !== undefined && wasKnown) return this.#separated(taskId, assignment);
    if (this.#writer.has(taskId)) return this.#intake.defer(task);
    if (held !== undefined) this.#onGone(taskId);
    const holding = toActiveAssignment(task, this.workerId, performance.now());
    this.#holdings.set(taskId, holding);
    if (this.#pace === 'rest') this.#tick();
    if (this.#phase !== 'accepting' || this.#holdings.size > HOLDINGS_MAX) return this.#return(holding);
    const error = validateAssignment(task, this.workerId, this.#parts.settings.commands);
    if (holding.assignment.cancel === 'requested' && !isBegunWorkflow(holding)) this.#cancelUnstarted(holding);
    else if (error !== undefined) this.#failUnstarted(holding, error);
    else if (holding.execution !== undefined) {
      this.#parts.pool.add(holding.execution);
      this.#onChanged(taskId, assignment);
    }
  }

  /**
   * A task that was given in a batch has an assignment of its own now, and the attempt goes on. Where it has ended, the
   * assignment goes back: what has come of it is written already.
   */
  #separated(taskId: TaskId, assignment: Extract<RecordResult<Assignment>, { kind: 'found' }>): void {
    const holding = this.#holdings.get(taskId);
    if (holding === undefined || holding.batch !== assignment.value.batch) return this.#writer.handBack([taskId]);
    holding.batch = undefined;
    holding.czxid = assignment.czxid;
    if (holding.phase !== 'open') holding.leftover = 'assignment';
    this.#onChanged(taskId, assignment);
  }

  #onChanged(taskId: TaskId, assignment: RecordResult<Assignment>): void {
    const holding = this.#holdings.get(taskId);
    if (holding?.phase !== 'open' || assignment.kind !== 'found' || assignment.czxid !== holding.czxid) return;
    if (assignment.value.cancel !== 'requested' || holding.execution === undefined) return;
    holding.assignment = assignment.value;
    this.#parts.logger.info(
      { event: 'cancel_requested', workerId: this.workerId, taskId },
      'cancelling a running task',
    );
    this.#parts.pool.abort(holding.execution, 'cancelled');
  }

  /** Somebody took the assignment away: our own writes are known before their events. */
  #onGone(taskId: TaskId): void {
    const holding = this.#holdings.get(taskId);
    if (holding?.phase !== 'open') return;
    this.#holdings.delete(taskId);
    this.#parts.remote?.onReleased(taskId, 'taken');
    this.#parts.logger.warn(
      { event: 'assignment_removed', workerId: this.workerId, taskId },
      'the task was taken from this worker; stopping it',
    );
    if (holding.execution !== undefined) this.#parts.pool.abort(holding.execution, 'session_lost');
  }

  #cancelUnstarted(holding: ActiveAssignment): void {
    this.#finish(holding, toFailure(abortError('cancelled')));
  }

  #failUnstarted(holding: ActiveAssignment, error: TaskError): void {
    this.#finish(holding, toFailure(error, 'never'));
  }

  #finish(holding: ActiveAssignment, result: AttemptResult): void {
    const { startedAt } = result;
    const now = this.#clock.now();
    const started = startedAt === undefined ? undefined : now - Math.max(0, Date.now() - startedAt);
    const attempt = attemptOf(holding, result, { workerId: this.workerId, place: this.#place, startedAt: started });
    const ending = completeAttempt(attempt, result, { now, random: Math.random, policy: holding.retry });
    holding.phase = 'ending';
    holding.report = reportOf(holding, { attempt, result, ending }, now);
    this.#writer.finish(ending);
    logCompletion(this.#parts.logger, { attempt, result, ending });
  }

  /**
   * One that is stopped says so, and the task runs elsewhere; what may run once is left for the primary to judge. An
   * attempt was ended because its lease had run out otherwise, and nothing may be written of it. While the session goes
   * on, its assignment would stay for ever: so the session ends too.
   */
  #abandoned(holding: ActiveAssignment, end: Failure): void {
    if (this.#phase === 'draining' && holding.assignment.repeat === 'repeatable') {
      return this.#finish(holding, { ...end, retry: 'reassign' });
    }
    this.#holdings.delete(holding.taskId);
    if (this.#phase === 'accepting') this.#lose('an attempt was ended for want of a lease');
  }

  #return(holding: ActiveAssignment): void {
    const { taskId, batch } = holding;
    holding.phase = 'returning';
    if (batch === undefined) this.#writer.handBack([taskId]);
    else this.#writer.finish({ kind: 'retry', taskId, record: NOT_STARTED, batch });
  }

  #handBack(executions: readonly AttemptSpec[]): void {
    for (const { taskId } of executions) {
      const holding = this.#holdings.get(taskId);
      if (holding?.phase === 'open') this.#return(holding);
    }
    if (executions.length === 0) return;
    const facts = { workerId: this.workerId, count: executions.length };
    this.#parts.logger.info({ event: 'tasks_handed_back', ...facts }, 'handed back tasks that had not started');
  }

  #refuse(taskId: TaskId, reason: string): void {
    this.#parts.logger.error(
      { event: 'assignment_unreadable', workerId: this.workerId, taskId, reason },
      'cannot read an assignment; handing it back',
    );
    this.#writer.handBack([taskId]);
  }

  #identify({ taskId, batch }: Completion): AttemptIdentity {
    const holding = this.#holdings.get(taskId);
    const fence = batch === undefined ? holding?.czxid : holding?.fence;
    return { taskId, batch, fence: fence ?? 0, run: holding?.execution?.redriven };
  }

  #onReleased(taskId: TaskId, result: CompletionResult | 'handed_back'): void {
    const holding = this.#holdings.get(taskId);
    const report = holding?.report;
    this.#holdings.delete(taskId);
    if (holding?.leftover !== undefined) this.#writer.handBack([taskId]);
    this.#progress.forget(taskId);
    this.#parts.remote?.onReleased(taskId, result);
    if (result === 'written' && report !== undefined) this.#parts.settings.onAttempt(report);
    // Last: the task may begin anew by this.
    this.#intake.released(taskId);
    if (result !== 'taken') return;
    this.#parts.logger.warn(
      { event: 'result_discarded', workerId: this.workerId, taskId },
      'the task was taken from this worker before it ended; its result is discarded',
    );
  }

  #tick(): void {
    if (this.#phase === 'over') return;
    const { pool, client, settings } = this.#parts;
    const nowMs = monotonicMs();
    // The old lease decides: after a long sleep of this process, its runners have ended themselves.
    if (nowMs >= this.#lease.endMs) return this.#lose('the lease has run out');
    this.#lease = computeLease(client, settings.graceMs);
    if (nowMs >= this.#lease.stopMs) return this.#lose('the coordinator has not answered in time');
    pool.renewLease(this.#lease.endMs);
    this.#handBack(pool.takeWaiting(performance.now() - HAND_BACK_MS));
    this.#tickAt(this.#holdings.size === 0 ? 'rest' : 'work');
  }

  /** Each tick wakes the runners too, which costs most of what a worker at rest takes. */
  #tickAt(pace: 'rest' | 'work'): void {
    if (this.#pace === pace) return;
    this.#pace = pace;
    clearInterval(this.#ticker);
    const { sessionTimeoutMs } = this.#parts.client;
    const atWorkMs = Math.min(TICK_MS_MAX, sessionTimeoutMs / TICKS_PER_SESSION);
    this.#ticker = setInterval(
      () => this.#tick(),
      pace === 'work' ? atWorkMs : sessionTimeoutMs / TICKS_PER_SESSION_AT_REST,
    );
  }

  #onReconnected(): void {
    this.#parts.logger.info(
      { event: 'worker_reconnected', workerId: this.workerId },
      'connected to the coordinator again',
    );
    this.#writer.wake();
    this.#catchUp();
    void this.#intake.reconcile(() => this.#holdings.values());
  }

  #record(): WorkerRecord {
    const { settings, handlers, startedAt, pool } = this.#parts;
    const { slots, queues } = this.#live;
    const phase = this.#phase === 'accepting' ? 'accepting' : 'draining';
    const record = workerRecord(
      { ...settings, slots: slots + pool.extraSlots, queues },
      { handlers: handlers(), startedAt, phase },
    );
    const { remote } = this.#parts;
    // A worker elsewhere knows handlers only.
    const workflows = remote === undefined ? { workflows: 'run' as const } : {};
    return { ...record, ...workflows, host: this.#place.host, pid: remote?.pid ?? record.pid };
  }

  #lose(reason: string): void {
    if (this.#phase === 'over') return;
    const unwritten = this.#holdings.size;
    this.end();
    this.#parts.logger.warn(
      { event: 'worker_session_lost', workerId: this.workerId, unwritten, reason },
      'worker session lost; its tasks are stopped here',
    );
    if (this.#hasBegun) this.#parts.onLost(reason);
  }
}
