import type { Clock, Logger } from '@reeve/base';
import type { ClusterState, Decision, SchedulerState, WorkerView } from '@reeve/scheduler';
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
    await Promise.all([this.#assignEach(single), ...together.map((some) => this.#assignTogether(some))]);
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

  async #dissolve(old: Parameters<BatchStore['remove']>[0]): Promise<void> {
    if (old.length === 0) return;
    const { cluster, batches } = this.#parts;
    const refused = await batches.dissolve(old, (batch) => cluster.batches.leftOf(batch));
    // Their worker is gone, and its folder with it: the tasks wait again.
    if (refused.length > 0) await batches.remove(refused);
    for (const batch of old) cluster.forget(batch);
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
