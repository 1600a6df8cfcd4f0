import type { Clock, Logger } from '@reeve/base';
import type { Repair, SchedulerState, TaskRecords, TaskView } from '@reeve/scheduler';
import { isCancelled } from '@reeve/scheduler';
import {
  type AssignmentKey,
  cancellationField,
  type OwnedCompletion,
  type PrimaryStore,
  provesGone,
  type WaitingCompletion,
} from '@reeve/task-store';
import {
  type Assignment,
  type Completion,
  completeLostAttempt,
  describeCanceller,
  type Outcome,
  type PastAttempt,
  type RecordError,
  type RecordResult,
  replacedStatus,
  type TaskId,
} from '@reeve/tasks';
import { type CountedTask, countedAs, type PrimaryCount } from '../election/master-count.ts';
import type { Assigner } from './assigner.ts';

const CHORES_AT_ONCE = 500;

/** What chores are done with. */
export interface ChoreParts {
  readonly state: SchedulerState;
  readonly store: PrimaryStore;
  readonly assigner: Pick<Assigner, 'separate'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onCount: (count: PrimaryCount) => void;
}

/** A task that could not be read. */
export interface SetAside {
  readonly taskId: TaskId;
  readonly reading: TaskRecords;
}

type ChoreOf<K extends Repair['kind']> = Extract<Repair, { kind: K }>;

/** Does the chores that the scheduler state finds, many of a kind in one write. */
export class RepairRunner {
  readonly #parts: ChoreParts;
  #isBusy = false;

  constructor(parts: ChoreParts) {
    this.#parts = parts;
  }

  /** The chores to be done now, a bounded part of all. Each call must be followed by `run`. */
  take(): readonly Repair[] {
    return this.#isBusy ? [] : this.#parts.state.takeChores(CHORES_AT_ONCE);
  }

  async run(chores: readonly Repair[]): Promise<void> {
    this.#isBusy = true;
    await this.#endWaiting(ofKind(chores, 'end_waiting'));
    const relays = ofKind(chores, 'relay_cancel');
    const moves = ofKind(chores, 'move');
    await this.#parts.assigner.separate([...relays, ...moves].map(({ view }) => view.taskId));
    await this.#relay(relays);
    await this.#move(moves);
    await this.#tidy(ofKind(chores, 'tidy'));
    for (const chore of chores) this.#parts.state.done(chore);
    this.#isBusy = false;
  }

  /** Ends tasks that nobody can ever run, and tells of those that a newer release may. */
  async reject(tasks: readonly SetAside[]): Promise<void> {
    const ends: WaitingCompletion[] = [];
    for (const { taskId, reading } of tasks) {
      const error = errorIn(reading);
      if (error === undefined) continue;
      const isInvalid = error.code === 'record_invalid';
      const action = isInvalid ? 'it ends as failed' : 'skipping it';
      this.#parts.logger.warn({ event: 'task_unreadable', taskId, ...error.facts }, `cannot read a task; ${action}`);
      if (isInvalid) ends.push(rejected(taskId, error.message, this.#parts.clock.now()));
    }
    if (ends.length > 0) await this.#end(ends, []);
  }

  /** A cancelled workflow that has begun is assigned once more, to clean up. Only its spec tells that it is a workflow. */
  async #excludeBegunWorkflows(repairs: readonly ChoreOf<'end_waiting'>[]): Promise<readonly ChoreOf<'end_waiting'>[]> {
    const { state, store } = this.#parts;
    const unread = repairs.flatMap(({ view: { retried, pending } }) =>
      retried && pending && !pending.requirements ? [pending] : [],
    );
    const records = await store.readTasks(unread);
    for (const [at, task] of unread.entries()) state.learnCancelled(task, records[at] as TaskRecords);
    return repairs.filter(({ view }) => view.phase === 'waiting' && isCancelled(view));
  }

  async #endWaiting(candidates: readonly ChoreOf<'end_waiting'>[]): Promise<void> {
    const chores = candidates.length === 0 ? [] : await this.#excludeBegunWorkflows(candidates);
    if (chores.length === 0) return;
    const { store, clock, logger } = this.#parts;
    const taskIds = chores.map(({ view }) => view.taskId);
    const cancellations = await store.readCancellations(taskIds);
    const retried = chores.filter(({ view }) => view.retried).map(({ view }) => view.taskId);
    const retries = new Map((await store.readRetries(retried)).map((record, i) => [retried[i], record]));
    const finishedAt = clock.now();
    const ends = chores.map(({ view }, i): WaitingCompletion => {
      const cancellation = cancellations[i];
      if (cancellation?.replacedBy !== undefined) {
        // It was never given to a worker.
        const status = replacedStatus(cancellation.replacedBy, finishedAt);
        return { taskId: view.taskId, status, wish: 'there' };
      }
      const error = { code: 'cancelled', message: `cancelled while it waited${describeCanceller(cancellation ?? {})}` };
      const { history, attempts = 0 } = retries.get(view.taskId) ?? {};
      const known = { ...cancellationField(cancellation), ...(history && { history }) };
      return {
        taskId: view.taskId,
        status: { outcome: 'cancelled', error, attempts, finishedAt, ...known },
        wish: 'there',
      };
    });
    await this.#end(ends, chores);
    logger.info(
      { event: 'waiting_tasks_cancelled', count: ends.length, epoch: store.epoch },
      'cancelled waiting tasks',
    );
  }

  async #end(ends: readonly WaitingCompletion[], chores: readonly Repair[]): Promise<void> {
    const counted = this.#countedAs(chores);
    const refusals = await this.#parts.store.endWaiting(ends);
    for (const [i, { taskId, status }] of ends.entries()) {
      if (refusals[i] === undefined) this.#count(status.outcome, counted.get(taskId));
    }
  }

  /** What is known of tasks before they end: afterwards it is forgotten. */
  #countedAs(chores: readonly Repair[]): ReadonlyMap<TaskId, CountedTask> {
    const { workerLoads } = this.#parts.state;
    return new Map(chores.map(({ view }) => [view.taskId, countedAs(view, workerLoads)]));
  }

  #count(outcome: Outcome, task: CountedTask = countedAs(undefined, [])): void {
    this.#parts.onCount({ kind: 'finished', outcome, ...task });
  }

  async #relay(chores: readonly ChoreOf<'relay_cancel'>[]): Promise<void> {
    if (chores.length > 0) await this.#parts.store.relayCancels(chores.map(keyOf));
  }

  async #tidy(chores: readonly ChoreOf<'tidy'>[]): Promise<void> {
    if (chores.length > 0) await this.#parts.store.tidy(chores.map(({ view }) => view));
  }

  async #move(chores: readonly ChoreOf<'move'>[]): Promise<void> {
    if (chores.length === 0) return;
    const { store, clock } = this.#parts;
    const keys = chores.map((chore) => ({ ...keyOf(chore), place: chore.place }));
    const now = clock.now();
    const found = await store.readAssignments(keys);
    const unstarted = keys.filter((_, i) => neverStarted(found[i]));
    if (unstarted.length > 0) await store.takeBack(unstarted);
    const begun = keys.flatMap((key, i) => (neverStarted(found[i]) ? [] : [{ ...key, found: found[i] }]));
    const later = begun.filter((one) => one.found?.kind === 'found' && one.found.value.attempt > 1);
    const retries = await store.readRetries(later.map(({ taskId }) => taskId));
    const endings = begun.flatMap((one) => endingOf(one, retries[later.indexOf(one)]?.history, now));
    const counted = this.#countedAs(chores);
    const refusals = await store.end(endings);
    const written = endings.filter((_, i) => refusals[i] === undefined);
    this.#report(written, unstarted);
    for (const { ending } of written)
      if (ending.kind === 'final') this.#count(ending.status.outcome, counted.get(ending.taskId));
    for (const [i, { ending, workerId }] of endings.entries()) {
      const refusal = refusals[i];
      if (refusal === undefined || provesGone(ending, refusal)) continue;
      this.#parts.logger.error(
        { event: 'task_move_failed', workerId, taskId: ending.taskId, code: refusal.code },
        'cannot take a task from its lost worker; retrying',
      );
    }
  }

  #report(written: readonly OwnedCompletion[], unstarted: readonly AssignmentKey[]): void {
    const { logger, store } = this.#parts;
    const byWorker = new Map<string, { again: number; over: number }>();
    const count = (workerId: string, what: 'again' | 'over') => {
      const counts = byWorker.get(workerId) ?? { again: 0, over: 0 };
      counts[what] += 1;
      byWorker.set(workerId, counts);
    };
    for (const { workerId } of unstarted) count(workerId, 'again');
    for (const { ending, workerId } of written) {
      count(workerId, ending.kind === 'retry' ? 'again' : 'over');
    }
    for (const [workerId, { again, over }] of byWorker) {
      const facts = { workerId, moved: again, lost: over, epoch: store.epoch };
      logger.info({ event: 'worker_lost', ...facts }, 'worker lost; its tasks move to other workers');
    }
  }
}

function ofKind<K extends Repair['kind']>(chores: readonly Repair[], kind: K): readonly ChoreOf<K>[] {
  return chores.filter((chore): chore is ChoreOf<K> => chore.kind === kind);
}

function keyOf({ view, workerId }: { readonly view: TaskView; readonly workerId: string }): AssignmentKey {
  return { taskId: view.taskId, workerId };
}

function neverStarted(found: RecordResult<Assignment> | undefined): boolean {
  return found?.kind === 'found' && found.value.started === 'not_yet';
}

/** A task that a lost worker has, and where that ran. */
type LostTask = AssignmentKey & Pick<ChoreOf<'move'>, 'place'>;

/** Nobody can say how often a task may run whose assignment cannot be read: then once. */
const unreadable: Assignment = { attempt: 1, workersLost: 0, repeat: 'once' };

function endingOf(
  { taskId, workerId, place, found }: LostTask & { readonly found: RecordResult<Assignment> | undefined },
  history: readonly PastAttempt[] | undefined,
  now: number,
): OwnedCompletion[] {
  if (found === undefined || found.kind === 'missing') return [];
  const assignment = found.kind === 'found' ? found.value : unreadable;
  const ending: Completion = completeLostAttempt({ taskId, workerId, ...place, assignment, history }, now);
  return [{ ending, workerId }];
}

function errorIn({ spec, retry }: TaskRecords): RecordError | undefined {
  if (spec?.kind === 'unreadable') return spec.error;
  return retry?.kind === 'unreadable' ? retry.error : undefined;
}

function rejected(taskId: TaskId, message: string, now: number): WaitingCompletion {
  const error = { code: 'spec_invalid', message };
  return { taskId, status: { outcome: 'failed', error, attempts: 0, finishedAt: now }, wish: 'none' };
}
