import { abortError, type Failure, toFailure, toSuspension } from '@reeve/attempts/attempt/attempt-result';
import type { AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import type { AttemptIdentity, CompletionResult } from '@reeve/task-store';
import {
  type AttemptResult,
  buildKeyWait,
  type Completion,
  completeAttempt,
  NOT_STARTED,
  type RetryRecord,
  type TaskId,
} from '@reeve/tasks';
import { type ActiveAssignment, toAttempt, toAttemptReport } from './active-assignment.ts';
import { CompletionWriter } from './completion-writer.ts';
import { logCompletion } from './log-completion.ts';
import type { SessionParts } from './session-options.ts';

const RESTARTED = { code: 'handler_exited', message: "The handler's process ended before the attempt finished" };

const NO_ROOM: Failure = {
  kind: 'failed',
  error: { code: 'deferred', errorCode: 'coordinator_full', message: 'The coordinator has no room for the checkpoint' },
  retry: 'later',
  tryAfterMs: 60_000,
};

interface HeldAssignmentsOptions extends SessionParts {
  /** Called when the end of an assignment is written, so that the task may be assigned again. */
  readonly onReleased: (taskId: TaskId) => void;
  /** Called when an assignment is no longer open. */
  readonly onClosed: (active: ActiveAssignment) => void;
  readonly onLeaseExpired: (reason: string) => void;
}

/** The assignments that a session holds, and the ways in which each ends: finished, handed back or taken away. */
export class HeldAssignments {
  readonly writer: CompletionWriter;
  readonly #options: HeldAssignmentsOptions;
  readonly #workerId: string;
  readonly #assignments = new Map<TaskId, ActiveAssignment>();

  constructor(options: HeldAssignmentsOptions) {
    const { store, logger } = options;
    this.#options = options;
    this.#workerId = store.workerId;
    this.writer = new CompletionWriter({
      store,
      logger,
      onReleased: (taskId, result) => this.#onReleased(taskId, result),
      identify: (completion) => this.#identify(completion),
    });
  }

  get all(): ReadonlyMap<TaskId, ActiveAssignment> {
    return this.#assignments;
  }

  /** The number of unfinished at-most-once tasks. */
  get once(): number {
    let once = 0;
    for (const { assignment, phase } of this.#assignments.values()) {
      if (phase === 'open' && assignment.repeat === 'once') once += 1;
    }
    return once;
  }

  /** Whether every assignment is being handed back. */
  get isIdle(): boolean {
    return [...this.#assignments.values()].every(({ phase }) => phase === 'returning');
  }

  add(active: ActiveAssignment): void {
    this.#assignments.set(active.taskId, active);
  }

  /** Records the result of an attempt, after storing it if it is large. */
  ended(active: ActiveAssignment, result: AttemptResult): void {
    const missingKeyId = result.kind === 'failed' ? result.wake?.missingKeyId : undefined;
    if (missingKeyId !== undefined) return this.awaitKey(active, missingKeyId);
    const end = this.#options.durable.ended(active, result);
    if (end === undefined) return;
    if (end.kind === 'failed' && end.error.code === 'worker_lost') this.#onAborted(active, end);
    else if (end.kind === 'failed' && end.error.code === 'worker_stopped') this.#onStopped(active, end);
    else if (!this.#storesResult(active) || !this.#options.values.needsStore(end)) this.finish(active, end);
    else this.#options.transfers.upload(active, end, (stored) => this.finish(active, stored));
  }

  /** The console has stored a large result that an HTTP worker has reported, or chosen to keep it inline. */
  #storesResult(active: ActiveAssignment): boolean {
    return this.#options.remote === undefined || this.#options.durable.hasRun(active);
  }

  finish(active: ActiveAssignment, result: AttemptResult): void {
    const { startedAt } = result;
    const { registration, origin, durable, progress } = this.#options;
    const now = registration.clock.now();
    const started = startedAt === undefined ? undefined : now - Math.max(0, Date.now() - startedAt);
    const plain = toAttempt(active, result, { workerId: this.#workerId, origin, startedAt: started });
    const details = durable.describe(active, result);
    const attempt = details === undefined ? plain : { ...plain, ...details, progress: progress.find(active.taskId) };
    const { lagMs } = registration;
    const completion = completeAttempt(attempt, result, { now, lagMs, random: Math.random, policy: active.retry });
    active.phase = 'ending';
    if (completion.kind === 'final') this.#options.blobWaits.forget(active.taskId);
    this.#release(active);
    active.report = toAttemptReport(active, { attempt, result, completion }, now);
    this.writer.finish(completion);
    logCompletion(this.#options.logger, { attempt, result, completion });
  }

  /**
   * Handles an attempt that the worker itself aborted. While draining, a repeatable task is reassigned, and an
   * at-most-once task is left to the primary. Otherwise the lease has expired and nothing may be written. The session
   * then has to end, or the assignment would stay for ever.
   */
  #onAborted(active: ActiveAssignment, end: Failure): void {
    if (this.#options.phase() === 'draining' && active.assignment.repeat === 'repeatable') {
      return this.finish(active, { ...end, retry: 'reassign' });
    }
    this.#assignments.delete(active.taskId);
    this.#release(active);
    if (this.#options.phase() === 'accepting')
      this.#options.onLeaseExpired('an attempt was killed because its lease expired');
  }

  /** Handles an attempt that a shutdown has interrupted. The primary takes back an at-most-once task that never started. */
  #onStopped(active: ActiveAssignment, end: Failure): void {
    const isReturned = this.#options.remote !== undefined && end.retry === 'reassign';
    if (active.assignment.repeat === 'repeatable' || isReturned) this.finish(active, { ...end, retry: 'reassign' });
    else if (end.startedAt === undefined) this.#assignments.delete(active.taskId);
    else this.finish(active, { ...end, retry: 'never' });
  }

  /** Aborts the attempts of repeatable tasks for a drain. */
  abortRepeatable(): void {
    const { pool } = this.#options;
    for (const active of this.#assignments.values()) {
      if (active.attemptSpec === undefined || active.assignment.repeat !== 'repeatable') continue;
      if (this.#options.transfers.find(active) === undefined) pool.abort(active.attemptSpec, 'draining');
      else this.#onStopped(active, toFailure(abortError('draining')));
    }
  }

  /** @param deferral the record that delays a task that has not begun */
  handBackOne(active: ActiveAssignment, deferral?: RetryRecord): void {
    // The wake conditions in its retry record may no longer hold, so that record has to be replaced.
    if (this.#options.durable.hasRun(active)) return this.finish(active, toSuspension({ until: 0 }));
    // Only a retry record makes the next worker look for chunks to void.
    if (this.#options.streams.has(active)) return this.finish(active, toFailure(RESTARTED, 'reassign'));
    const { taskId, batch } = active;
    active.phase = 'returning';
    this.#release(active);
    if (batch === undefined && deferral === undefined) this.writer.handBack([taskId]);
    else this.writer.finish({ kind: 'retry', taskId, record: deferral ?? NOT_STARTED, batch });
  }

  /** Hands back a task, because the worker lacks a key or requires one. @param keyId default: that of the task */
  awaitKey(active: ActiveAssignment, keyId = active.attemptSpec?.encryptionKeyId): void {
    const { taskId, batch, retryRecord: retry, assignment } = active;
    const task = { ...active, retry, keyId, isCancelled: assignment.cancel === 'requested' };
    const record = buildKeyWait(task, { now: this.#options.registration.clock.now(), random: Math.random });
    active.phase = 'returning';
    this.#release(active);
    this.writer.finish({ kind: 'retry', taskId, record, batch });
  }

  handBack(specs: readonly Pick<AttemptSpec, 'taskId'>[]): void {
    for (const { taskId } of specs) {
      const active = this.#assignments.get(taskId);
      if (active?.phase === 'open') this.handBackOne(active);
    }
    if (specs.length === 0) return;
    const facts = { workerId: this.#workerId, count: specs.length };
    this.#options.logger.info({ event: 'tasks_handed_back', ...facts }, 'handed back tasks that had not started');
  }

  /** Aborts an attempt whose checkpoint does not fit, and defers its task. Its slot goes to tasks that can make room. */
  deferForRoom(active: ActiveAssignment): void {
    this.finish(active, NO_ROOM);
    if (active.attemptSpec !== undefined) this.#options.pool.abort(active.attemptSpec, 'session_lost');
  }

  /** The assignment was removed by another process: the worker knows of its own writes before their events arrive. */
  drop(taskId: TaskId): void {
    const active = this.#assignments.get(taskId);
    if (active?.phase !== 'open') return;
    this.#assignments.delete(taskId);
    this.#release(active);
    this.#options.remote?.onReleased(taskId, 'taken');
    this.#options.logger.warn(
      { event: 'assignment_removed', workerId: this.#workerId, taskId },
      'the assignment was removed; aborting the attempt',
    );
    if (active.attemptSpec !== undefined) this.#options.pool.abort(active.attemptSpec, 'session_lost');
  }

  /** Resolves when all results are written. */
  flushed(): Promise<void> {
    return this.#options.transfers.settled()?.then(() => this.writer.flushed()) ?? this.writer.flushed();
  }

  /** Forgets all assignments, when the session is over. */
  clear(): void {
    this.#assignments.clear();
  }

  /** Stops everything that serves the assignment. */
  #release(active: ActiveAssignment): void {
    this.#options.durable.release(active);
    this.#options.transfers.release(active);
    this.#options.streams.release(active);
    this.#options.onClosed(active);
  }

  #identify({ taskId, batch }: Completion): AttemptIdentity {
    const active = this.#assignments.get(taskId);
    const fence = batch === undefined ? active?.czxid : active?.fence;
    return { taskId, batch, fence: fence ?? 0, run: active?.attemptSpec?.run };
  }

  #onReleased(taskId: TaskId, result: CompletionResult | 'handed_back'): void {
    const active = this.#assignments.get(taskId);
    const report = active?.report;
    this.#assignments.delete(taskId);
    if (active?.hasLeftoverAssignment === true) this.writer.handBack([taskId]);
    this.#options.progress.forget(taskId);
    this.#options.remote?.onReleased(taskId, result);
    if (result === 'written' && report !== undefined) this.#options.settings.onAttempt(report);
    // Last, because this may start the next attempt of the task.
    this.#options.onReleased(taskId);
    if (result !== 'taken') return;
    this.#options.logger.warn(
      { event: 'result_discarded', workerId: this.#workerId, taskId },
      'the task was reassigned before its attempt finished; discarding the result',
    );
  }
}
