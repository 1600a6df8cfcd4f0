import type { Clock, Logger } from '@reeve/base';
import { chunk } from '@reeve/base';
import type { ClusterState, Decision, GivenBatch, SchedulerState, WorkerView } from '@reeve/scheduler';
import { type BatchStore, type PrimaryStore, type SpecCache, sortDecisions } from '@reeve/task-store';
import type { Refusal, TaskId } from '@reeve/tasks';
import type { MastersFollower } from '../election/masters-follower.ts';

/** A task whose assignment was refused is not planned again at once: the news of why may still be on its way. */
const REFUSED_PAUSE_MS = 100;

/** So long a batch lasts, milliseconds: what is left of it then gets assignments of its own, which everybody understands. */
const BATCH_LASTS_MS = 1_000;

/** What assignments are written with. */
export interface AssignerParts {
  readonly cluster: ClusterState;
  readonly state: SchedulerState;
  readonly store: PrimaryStore;
  readonly batches: BatchStore;
  readonly specs: SpecCache;
  readonly masters: MastersFollower;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Writes who is to run what: a znode for each task, or one for many where a worker ends hundreds in a second. */
export class Assigner {
  readonly #parts: AssignerParts;
  readonly #dissolving = new Set<GivenBatch>();
  isTidying = false;

  constructor(parts: AssignerParts) {
    this.#parts = parts;
  }

  /** Makes what workers need that take batches. */
  async prepare(workers: readonly WorkerView[]): Promise<void> {
    if (workers.length > 0) await this.#parts.batches.addFolders(workers.map(({ workerId }) => workerId));
  }

  async assign(decisions: readonly Decision[]): Promise<void> {
    const { masters } = this.#parts;
    if (!masters.knowBatches) return this.#assignEach(decisions);
    const { single, together } = sortDecisions(decisions);
    const groups = together.flatMap((some) => chunk(some, this.#parts.batches.tasksMax(some[0] as Decision)));
    await Promise.all([this.#assignEach(single), ...groups.map((some) => this.#assignTogether(some))]);
  }

  /** Gives what workers have by a batch assignments of its own, so that each can be moved and cancelled. */
  async separate(taskIds: Iterable<TaskId>): Promise<void> {
    await this.#dissolve(this.#parts.cluster.batches.of(taskIds));
  }

  /** Removes batches whose time is over. */
  async tidy(): Promise<void> {
    const { cluster, clock } = this.#parts;
    this.isTidying = true;
    await this.#dissolve(cluster.batches.before(clock.now() - BATCH_LASTS_MS));
    this.isTidying = false;
  }

  async #dissolve(candidates: readonly GivenBatch[]): Promise<void> {
    const { cluster, batches, state } = this.#parts;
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
    // The worker of such a batch is gone, so its tasks wait again.
    const abandoned = ended.filter((batch) => results.get(batch) !== 'dissolved');
    if (abandoned.length > 0) await batches.remove(abandoned);
    for (const batch of ended) cluster.forget(batch);
    for (const batch of old) this.#dissolving.delete(batch);
    state.unlock(taskIds);
  }

  async #assignEach(decisions: readonly Decision[]): Promise<void> {
    if (decisions.length === 0) return;
    const { store, specs } = this.#parts;
    const refusals = await store.assign(decisions, { specs });
    for (const [at, refusal] of refusals.entries()) {
      if (refusal !== undefined) this.#refused(decisions[at] as Decision, refusal);
    }
  }

  async #assignTogether(decisions: readonly Decision[]): Promise<void> {
    const { batches, cluster, clock } = this.#parts;
    const taskIds = decisions.map(({ taskId }) => taskId);
    const workerId = (decisions[0] as Decision).workerId;
    const batch = await batches.give({ workerId, taskIds, since: clock.now() });
    if (batch !== 'refused') return cluster.give(batch);
    for (const decision of decisions) this.#refused(decision, { code: 'no_node', part: 0 });
  }

  #refused(decision: Decision, refusal: Refusal): void {
    const { logger, store, state, clock } = this.#parts;
    logger.debug({ ...decision, code: refusal.code, epoch: store.epoch }, 'assignment refused');
    state.release(decision.taskId, refusal, clock.now() + REFUSED_PAUSE_MS);
  }
}
