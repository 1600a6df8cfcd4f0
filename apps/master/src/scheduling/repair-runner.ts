import type { Clock, Logger } from '@reeve/base';
import { isCancelled, type Repair, type SchedulerState, type TaskRecords, type TaskView } from '@reeve/scheduler';
import {
  type AssignmentKey,
  cancellationField,
  type OwnedCompletion,
  type PrimaryStore,
  provesGone,
  type WaitingCompletion,
  type WorkerStop,
} from '@reeve/task-store';
import {
  type Assignment,
  type Completion,
  completeLostAttempt,
  completeStoppedAttempt,
  describeCanceller,
  isFirstAttempt,
  type Outcome,
  type RecordError,
  type RecordResult,
  type RetryRecord,
  replacedStatus,
  type TaskId,
  type TaskSpec,
  toDeadlineTimes,
  toResumed,
  toTaskProgress,
  UNREADABLE_ASSIGNMENT,
  withOpenUndo,
} from '@reeve/tasks';
import { type CountedTask, type PrimaryCount, toCountedTask } from '../election/master-count.ts';
import type { Assigner } from './assigner.ts';

const BATCH_SIZE = 500;

export interface RepairRunnerOptions {
  readonly state: SchedulerState;
  readonly store: PrimaryStore;
  readonly assigner: Pick<Assigner, 'separate'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onCount: (count: PrimaryCount) => void;
}

/** A task whose records could not be decoded. */
export interface UnreadableTask {
  readonly taskId: TaskId;
  readonly reading: TaskRecords;
}

/** A task that has missed a deadline, and the version of its spec. */
type LateTask = { readonly taskId: TaskId; readonly spec: TaskSpec; readonly version: number };

type RepairOfKind<K extends Repair['kind']> = Extract<Repair, { kind: K }>;

/** Runs the repairs that the scheduler state finds, batching each kind into one write. */
export class RepairRunner {
  readonly #options: RepairRunnerOptions;
  #isBusy = false;

  constructor(options: RepairRunnerOptions) {
    this.#options = options;
  }

  /** Returns the next bounded batch of repairs. Each call must be followed by `run`. */
  take(): readonly Repair[] {
    return this.#isBusy ? [] : this.#options.state.takeRepairs(BATCH_SIZE);
  }

  async run(repairs: readonly Repair[]): Promise<void> {
    this.#isBusy = true;
    await this.#endWaiting(ofKind(repairs, 'end_waiting'));
    await this.#expire(ofKind(repairs, 'expire'));
    await this.#cancelOverdue(ofKind(repairs, 'cancel_overdue'));
    const relays = ofKind(repairs, 'relay_cancel');
    const moves = ofKind(repairs, 'move');
    await this.#options.assigner.separate([...relays, ...moves].map(({ view }) => view.taskId));
    await this.#relay(relays);
    await this.#move(moves);
    await this.#tidy(ofKind(repairs, 'tidy'));
    for (const repair of repairs) this.#options.state.done(repair);
    this.#isBusy = false;
  }

  /** Fails tasks with invalid records, and logs those that need a newer release. */
  async reject(tasks: readonly UnreadableTask[]): Promise<void> {
    const ends: WaitingCompletion[] = [];
    for (const { taskId, reading } of tasks) {
      const error = findError(reading);
      if (error === undefined) continue;
      const isInvalid = error.code === 'record_invalid';
      const action = isInvalid ? 'marking it as failed' : 'skipping it';
      this.#options.logger.warn({ event: 'task_unreadable', taskId, ...error.facts }, `cannot read a task; ${action}`);
      if (isInvalid) ends.push(rejected(taskId, error.message, this.#options.clock.now()));
    }
    if (ends.length > 0) await this.#end(ends, []);
  }

  /**
   * A cancelled workflow that has started is assigned once more, to clean up. Only its spec shows that it is a
   * workflow.
   */
  async #excludeBegunWorkflows(
    repairs: readonly RepairOfKind<'end_waiting'>[],
  ): Promise<readonly RepairOfKind<'end_waiting'>[]> {
    const { state, store } = this.#options;
    const unread = repairs.flatMap(({ view: { retried, pending } }) =>
      retried && pending && !pending.requirements ? [pending] : [],
    );
    const examined = repairs.map(({ view }) => view.pending);
    const records = await store.readTasks(unread);
    for (const [at, task] of unread.entries()) state.reads.learnCancelled(task, records[at] as TaskRecords);
    // A rewritten spec or the end of the term discards what is known of a task, which then looks like a plain one.
    return repairs.filter(
      ({ view }, at) => view.pending === examined[at] && view.phase === 'waiting' && isCancelled(view),
    );
  }

  async #endWaiting(candidates: readonly RepairOfKind<'end_waiting'>[]): Promise<void> {
    const repairs = candidates.length === 0 ? [] : await this.#excludeBegunWorkflows(candidates);
    if (repairs.length === 0) return;
    const { store, clock, logger } = this.#options;
    const taskIds = repairs.map(({ view }) => view.taskId);
    const cancellations = await store.readCancellations(taskIds);
    const retried = repairs.filter(({ view }) => view.retried).map(({ view }) => view.taskId);
    const retries = new Map((await store.readRetries(retried)).map((record, i) => [retried[i], record]));
    const finishedAt = clock.now();
    const ends = repairs.map(({ view }, i): WaitingCompletion => {
      const { request: cancellation, version: requestVersion } = cancellations[i] ?? {};
      if (cancellation?.replacedBy !== undefined) {
        // It was never assigned to a worker.
        const status = replacedStatus(cancellation.replacedBy, finishedAt);
        return { taskId: view.taskId, status, hasCancelRequest: true, requestVersion };
      }
      const error = { code: 'cancelled', message: `cancelled while it waited${describeCanceller(cancellation ?? {})}` };
      const {
        history,
        attempts = 0,
        deferrals,
        resumptions,
        startedAt,
        log,
        logSegments,
      } = retries.get(view.taskId) ?? {};
      const known = {
        ...cancellationField(cancellation),
        ...(history && { history }),
        ...(deferrals && { deferrals }),
        ...(resumptions && { resumptions }),
        ...(startedAt && { startedAt }),
        ...(logSegments && { logSegments, ...(log && { log }) }),
      };
      return {
        taskId: view.taskId,
        status: { outcome: 'cancelled', error, attempts, finishedAt, ...known },
        hasCancelRequest: true,
        requestVersion,
      };
    });
    await this.#end(ends, repairs);
    logger.info(
      { event: 'waiting_tasks_cancelled', count: ends.length, epoch: store.epoch },
      'cancelled waiting tasks',
    );
  }

  async #expire(candidates: readonly RepairOfKind<'expire'>[]): Promise<void> {
    if (candidates.length === 0) return;
    const { clock, logger, store } = this.#options;
    const late = await this.#confirmMissed(candidates, 'startBy');
    const finishedAt = clock.now();
    const ends = late.map(({ taskId, spec }): WaitingCompletion => {
      const error = { code: 'expired', message: `The task did not start within ${spec.startWithinMs} ms` };
      return { taskId, status: { outcome: 'expired', error, attempts: 0, finishedAt }, hasCancelRequest: false };
    });
    if (ends.length === 0) return;
    await this.#end(ends, candidates);
    logger.info(
      { event: 'tasks_expired', count: ends.length, epoch: store.epoch },
      'tasks missed their start deadline',
    );
  }

  async #cancelOverdue(candidates: readonly RepairOfKind<'cancel_overdue'>[]): Promise<void> {
    if (candidates.length === 0) return;
    const { logger, store, onCount } = this.#options;
    const late = await this.#confirmMissed(candidates, 'finishBy');
    const refusals = await store.cancelOverdue(late);
    const cancelled = late.filter((_, i) => refusals[i] === undefined);
    if (cancelled.length === 0) return;
    for (const { spec } of cancelled) onCount({ kind: 'overdue', queue: spec.queue });
    const facts = { count: cancelled.length, epoch: store.epoch };
    logger.info({ event: 'task_deadlines_exceeded', ...facts }, 'tasks passed their deadline; cancelling them');
  }

  /** Reads the specs again, because a manual retry, move or start restarts the deadlines. */
  async #confirmMissed(repairs: readonly Repair[], deadline: 'startBy' | 'finishBy'): Promise<readonly LateTask[]> {
    const { state, store, clock } = this.#options;
    const specs = await store.readSpecs(repairs.map(({ view }) => view.taskId));
    const now = clock.now();
    return repairs.flatMap(({ view }, i) => {
      const found = specs[i];
      if (found?.kind !== 'found' || view.finished) return [];
      state.reads.learnDeadlines(view, found.value);
      const isLate = toDeadlineTimes(found.value)[deadline] <= now;
      return isLate ? [{ taskId: view.taskId, spec: found.value, version: found.version }] : [];
    });
  }

  async #end(ends: readonly WaitingCompletion[], repairs: readonly Repair[]): Promise<void> {
    const counted = this.#countedAs(repairs);
    const { store } = this.#options;
    const workflows = repairs.flatMap(({ view }) => (view.pending?.requirements?.isWorkflow ? view.taskId : []));
    const open = workflows.length === 0 ? undefined : await store.findRetriedOpenUndos(workflows);
    const refusals = await store.endWaiting(
      ends.map((end) => (open?.has(end.taskId) ? { ...end, status: withOpenUndo(end.status) } : end)),
    );
    for (const [i, { taskId, status }] of ends.entries()) {
      if (refusals[i] === undefined) this.#count(status.outcome, counted.get(taskId));
    }
  }

  /** Captures the metric labels before the tasks finish, when that information is dropped. */
  #countedAs(repairs: readonly Repair[]): ReadonlyMap<TaskId, CountedTask> {
    const { workerLoads } = this.#options.state;
    return new Map(repairs.map(({ view }) => [view.taskId, toCountedTask(view, workerLoads)]));
  }

  #count(outcome: Outcome, task: CountedTask = toCountedTask(undefined, [])): void {
    this.#options.onCount({ kind: 'finished', outcome, ...task });
  }

  async #relay(repairs: readonly RepairOfKind<'relay_cancel'>[]): Promise<void> {
    if (repairs.length > 0) await this.#options.store.relayCancels(repairs.map(toKey));
  }

  async #tidy(repairs: readonly RepairOfKind<'tidy'>[]): Promise<void> {
    if (repairs.length === 0) return;
    const kept = await this.#options.store.tidy(repairs.map(({ view }) => view));
    for (const view of kept) view.setFlag('keepsCancellation', 'there');
  }

  async #move(repairs: readonly RepairOfKind<'move'>[]): Promise<void> {
    if (repairs.length === 0) return;
    const { store, clock } = this.#options;
    const now = clock.now();
    const [assignments, stops] = await Promise.all([
      store.readAssignments(repairs.map(toKey)),
      store.readStops([...new Set(repairs.map(({ workerId }) => workerId))]),
    ]);
    const left = repairs.map(
      (repair, i): LeftTask => ({
        ...toKey(repair),
        place: repair.place,
        found: assignments[i],
        stop: stops.get(repair.workerId),
      }),
    );
    const unstarted = left.filter(neverStarted);
    if (unstarted.length > 0) await store.takeBack(unstarted);
    const begun = left.filter((task) => !neverStarted(task));
    const later = begun.filter((one) => one.found?.kind === 'found' && !isFirstAttempt(one.found.value));
    const retries = await store.readRetries(later.map(({ taskId }) => taskId));
    const completions = begun.flatMap((one) => toCompletion(one, retries[later.indexOf(one)], now));
    const counted = this.#countedAs(repairs);
    const refusals = await store.end(completions);
    const written = completions.filter((_, i) => refusals[i] === undefined);
    this.#report(written, unstarted, stops);
    for (const { completion } of written)
      if (completion.kind === 'final') this.#count(completion.status.outcome, counted.get(completion.taskId));
    for (const [i, { completion, workerId }] of completions.entries()) {
      const refusal = refusals[i];
      if (refusal === undefined || provesGone(completion, refusal)) continue;
      this.#options.logger.error(
        { event: 'task_move_failed', workerId, taskId: completion.taskId, code: refusal.code },
        'cannot reclaim a task from its lost worker; retrying',
      );
    }
  }

  #report(
    written: readonly OwnedCompletion[],
    unstarted: readonly AssignmentKey[],
    stops: ReadonlyMap<string, WorkerStop>,
  ): void {
    const { logger, store } = this.#options;
    const byWorker = new Map<string, { requeued: number; lost: number }>();
    const count = (workerId: string, what: 'requeued' | 'lost') => {
      const counts = byWorker.get(workerId) ?? { requeued: 0, lost: 0 };
      counts[what] += 1;
      byWorker.set(workerId, counts);
    };
    for (const { workerId } of unstarted) count(workerId, 'requeued');
    for (const { completion, workerId } of written) {
      count(workerId, completion.kind === 'retry' ? 'requeued' : 'lost');
    }
    for (const [workerId, { requeued, lost }] of byWorker) {
      const facts = { workerId, moved: requeued, lost, epoch: store.epoch };
      if (stops.has(workerId)) logger.info({ event: 'worker_left', ...facts }, 'worker stopped; reassigning its tasks');
      else logger.info({ event: 'worker_lost', ...facts }, 'worker lost; reassigning its tasks');
    }
  }
}

function ofKind<K extends Repair['kind']>(repairs: readonly Repair[], kind: K): readonly RepairOfKind<K>[] {
  return repairs.filter((repair): repair is RepairOfKind<K> => repair.kind === kind);
}

function toKey({ view, workerId }: { readonly view: TaskView; readonly workerId: string }): AssignmentKey {
  return { taskId: view.taskId, workerId };
}

/** A task that is still assigned to a departed worker, and where that worker ran. */
interface LeftTask extends AssignmentKey, Pick<RepairOfKind<'move'>, 'place'> {
  readonly found: RecordResult<Assignment> | undefined;
  /** Undefined if the worker was lost. */
  readonly stop: WorkerStop | undefined;
}

/** For an at-most-once task, only its own assignment proves this. */
function neverStarted({ found, stop }: LeftTask): boolean {
  if (found?.kind !== 'found') return false;
  return found.value.started === 'not_yet' || (stop === 'idle' && found.value.repeat === 'repeatable');
}

function toCompletion(
  { taskId, workerId, place, found, stop }: LeftTask,
  retry: RetryRecord | undefined,
  now: number,
): OwnedCompletion[] {
  if (found === undefined || found.kind === 'missing') return [];
  const assignment = found.kind === 'found' ? found.value : UNREADABLE_ASSIGNMENT;
  const { deferrals, keptKeys } = toTaskProgress(retry);
  const earlier = { history: retry?.history, deferrals, keptKeys, resumed: toResumed(retry) };
  const complete = stop === undefined ? completeLostAttempt : completeStoppedAttempt;
  const completion: Completion = complete({ taskId, workerId, ...place, assignment, ...earlier }, now);
  return [{ completion, workerId }];
}

function findError({ spec, retry }: TaskRecords): RecordError | undefined {
  if (spec?.kind === 'unreadable') return spec.error;
  return retry?.kind === 'unreadable' ? retry.error : undefined;
}

function rejected(taskId: TaskId, message: string, now: number): WaitingCompletion {
  const error = { code: 'spec_invalid', message };
  return { taskId, status: { outcome: 'failed', error, attempts: 0, finishedAt: now }, hasCancelRequest: false };
}
