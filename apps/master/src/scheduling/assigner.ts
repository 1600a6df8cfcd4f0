import { type Clock, chunk, type Logger } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import type { ClusterState, Decision, GivenBatch, PendingTask, SchedulerState, WorkerView } from '@reeve/scheduler';
import { type BatchStore, type PrimaryStore, type SpecCache, sortDecisions } from '@reeve/task-store';
import { isFirstAttempt, type Layout, type Refusal, type TaskId } from '@reeve/tasks';
import type { RateController } from '../controllers/rate-controller.ts';
import type { PrimaryCount } from '../election/master-count.ts';
import type { RestoreGuard } from '../restore/restore-guard.ts';

/** The delay before replanning a rejected assignment. The event that explains the rejection may still be in flight. */
const REFUSED_PAUSE_MS = 100;

/** A batch's lifetime. Its remaining tasks then get individual assignments. */
const BATCH_LIFETIME_MS = 1_000;

/** What a handler can add to the spec of its task. */
type HandlerMark = 'once' | 'pin';

/** Decisions for one worker. */
type Group = readonly Decision[];

export interface AssignerOptions {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly cluster: ClusterState;
  readonly state: SchedulerState;
  readonly store: PrimaryStore;
  readonly batches: BatchStore;
  readonly specs: SpecCache;
  readonly rates: RateController;
  /** Undefined unless the namespace was restored from a backup. */
  readonly restore?: RestoreGuard | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onCount: (count: PrimaryCount) => void;
}

/** A decision that is set aside, and the task that it has reserved. */
export interface Unprepared {
  readonly decision: Decision;
  readonly task: PendingTask | undefined;
}

/** Writes assignments: one znode per task, or one batch for each worker that gets many at once. */
export class Assigner {
  readonly #options: AssignerOptions;
  readonly #dissolving = new Set<GivenBatch>();
  /** The decisions for tasks whose children have to be retried first. The slots of their workers bound them. */
  readonly #unprepared: Unprepared[] = [];
  readonly #warnedDenied = new Set<HandlerMark>();
  isDissolving = false;

  constructor(options: AssignerOptions) {
    this.#options = options;
  }

  /** Creates the folders for workers that accept batches. */
  async prepare(workers: readonly WorkerView[]): Promise<void> {
    if (workers.length > 0) await this.#options.batches.addFolders(workers.map(({ workerId }) => workerId));
  }

  /** Takes the decisions that `assign` has set aside. Follow with `assignPrepared` or `withdraw` for each. */
  takeUnprepared(): readonly Unprepared[] {
    return this.#unprepared.splice(0);
  }

  /** Writes a decision that was set aside, unless its task has changed or its worker has left since. */
  async assignPrepared(unprepared: Unprepared): Promise<void> {
    const { decision } = unprepared;
    if (this.#isReserved(unprepared) && this.#options.cluster.workers.get(decision.workerId)?.alive)
      await this.assign([decision]);
    else this.withdraw(unprepared);
  }

  /** Lets the task of a decision that was set aside wait again. */
  withdraw(unprepared: Unprepared): void {
    const { state, clock } = this.#options;
    this.#withhold(unprepared.decision, undefined);
    if (this.#isReserved(unprepared))
      state.release(unprepared.decision.taskId, { code: 'no_node', part: 0 }, clock.now());
  }

  #isReserved({ decision, task }: Unprepared): boolean {
    return task?.stage === 'reserved' && this.#options.cluster.task(decision.taskId)?.pending === task;
  }

  async assign(given: readonly Decision[]): Promise<void> {
    const { restore, cluster } = this.#options;
    const hasRequest = ({ taskId }: Decision) => cluster.task(taskId)?.hasRequest === true;
    const unprepared = given.filter(hasRequest);
    for (const decision of unprepared)
      this.#unprepared.push({ decision, task: cluster.task(decision.taskId)?.pending });
    const ready = unprepared.length === 0 ? given : given.filter((decision) => !hasRequest(decision));
    const marked = ready.some(({ once }) => once !== undefined) ? await this.#mark(ready, 'once') : ready;
    const decisions = marked.some(({ pin }) => pin !== undefined) ? await this.#mark(marked, 'pin') : marked;
    if (restore?.suspects(decisions) !== true) return this.#assignAll(decisions);
    const { allowed, withheld } = await restore.screen(decisions);
    for (const { decision, refusal } of withheld) this.#withhold(decision, refusal);
    return this.#assignAll(allowed);
  }

  /** Stores the `once` or the pin of handlers in the specs, where every reader finds it. Returns the decisions that stand. */
  async #mark(decisions: readonly Decision[], mark: HandlerMark): Promise<readonly Decision[]> {
    const { store } = this.#options;
    const unmarked = decisions.filter((decision) => decision[mark] !== undefined);
    const refusals = await (mark === 'pin'
      ? store.pin(unmarked)
      : store.markOnce(unmarked.map(({ taskId }) => taskId)));
    const withheld = new Set<Decision>();
    for (const [at, decision] of unmarked.entries()) {
      const refusal = refusals[at];
      if (refusal?.code === 'no_auth') this.#warnDenied(decision, mark);
      if (refusal === undefined || refusal.code === 'no_auth') continue;
      withheld.add(decision);
      this.#withhold(decision, refusal);
    }
    return decisions.filter((decision) => !withheld.has(decision));
  }

  #warnDenied({ taskId }: Decision, mark: HandlerMark): void {
    if (this.#warnedDenied.has(mark)) return;
    this.#warnedDenied.add(mark);
    const { logger } = this.#options;
    if (mark === 'pin')
      logger.warn(
        { event: 'pin_not_recorded', taskId },
        "a task's ACL denies pinning it; it may resume on another release",
      );
    // The assignment still keeps the task from being repeated automatically.
    else
      logger.warn(
        { event: 'once_not_recorded', taskId },
        "a task's ACL denies recording the `once` of its handler; it runs at most once, but a bulk retry may include it",
      );
  }

  #withhold(decision: Decision, refusal: Refusal | undefined): void {
    for (const charge of decision.charges ?? []) this.#options.state.rates.refund(charge);
    if (refusal !== undefined) this.#refused(decision, refusal);
  }

  async #assignAll(decisions: readonly Decision[]): Promise<void> {
    const { single, together } = sortDecisions(decisions);
    await Promise.all([this.#assignEach(single), ...this.#pack(together).map((groups) => this.#assignBatches(groups))]);
  }

  /** Splits each worker's decisions into batches, and the batches into transactions of no more tasks than one batch may have. */
  #pack(byWorker: readonly Group[]): readonly (readonly Group[])[] {
    const transactions: Group[][] = [];
    let tasks = Number.POSITIVE_INFINITY;
    for (const decisions of byWorker) {
      const tasksMax = this.#options.batches.tasksMax(decisions[0] as Decision);
      for (const group of chunk(decisions, tasksMax)) {
        if (tasks + group.length > tasksMax) {
          transactions.push([]);
          tasks = 0;
        }
        transactions.at(-1)?.push(group);
        tasks += group.length;
      }
    }
    return transactions;
  }

  /** Splits the batches that hold these tasks into individual assignments, so that each can be moved or cancelled. */
  async separate(taskIds: Iterable<TaskId>): Promise<void> {
    await this.#dissolve(this.#options.cluster.batches.of(taskIds));
  }

  async dissolveExpired(): Promise<void> {
    const { cluster, clock } = this.#options;
    this.isDissolving = true;
    await this.#dissolve(cluster.batches.before(clock.now() - BATCH_LIFETIME_MS));
    this.isDissolving = false;
  }

  async #dissolve(candidates: readonly GivenBatch[]): Promise<void> {
    const { cluster, batches, state } = this.#options;
    const old = candidates.filter((batch) => !this.#dissolving.has(batch));
    if (old.length === 0) return;
    // A task may finish and be retried before the write lands. It then has the new assignment and must get no other.
    const taskIds = old.flatMap((batch) => cluster.batches.leftOf(batch));
    state.lock(taskIds);
    for (const batch of old) this.#dissolving.add(batch);
    const results = await batches.dissolve(old, (batch) => cluster.batches.leftOf(batch));
    const isKept = (batch: GivenBatch) =>
      results.get(batch) === 'too_large' && cluster.workers.get(batch.workerId)?.alive;
    const ended = old.filter((batch) => !isKept(batch));
    // The worker of such a batch is gone, so its tasks are waiting again.
    const abandoned = ended.filter((batch) => results.get(batch) !== 'dissolved');
    if (abandoned.length > 0) await batches.remove(abandoned);
    for (const batch of ended) cluster.forget(batch);
    for (const batch of old) this.#dissolving.delete(batch);
    state.unlock(taskIds);
  }

  async #assignEach(decisions: readonly Decision[]): Promise<void> {
    if (decisions.length === 0) return;
    const { store, specs, rates } = this.#options;
    const described = decisions.map((decision) => this.#describeLeftovers(decision));
    const refusals = await rates.assign(described, (extraParts) => store.assign(described, { specs, extraParts }));
    for (const [at, refusal] of refusals.entries()) {
      if (refusal !== undefined) this.#refused(decisions[at] as Decision, refusal);
    }
  }

  /** The events of an attempt's writes precede that of its end, so the view is complete. */
  #describeLeftovers(decision: Decision): Decision {
    const view = this.#options.cluster.task(decision.taskId);
    if (view?.retried !== true) return decision;
    const left = view.hasCheckpoint || view.hasJournal || view.hasStreams ? 'more' : 'nothing';
    if (left === 'more' && !isFirstAttempt(decision.assignment)) return decision;
    return { ...decision, assignment: { left, ...decision.assignment } };
  }

  async #assignBatches(groups: readonly Group[]): Promise<void> {
    const { batches, cluster, clock } = this.#options;
    const given = await batches.give(groups, clock.now());
    // Single assignments show which of the tasks was the cause.
    if (given === 'refused') await this.#assignEach(groups.flat());
    else for (const batch of given) cluster.give(batch);
  }

  #refused(decision: Decision, refusal: Refusal): void {
    const { logger, store, state, clock } = this.#options;
    logger.debug({ ...decision, code: refusal.code, epoch: store.epoch }, 'assignment refused');
    state.release(decision.taskId, refusal, clock.now() + REFUSED_PAUSE_MS);
  }
}
