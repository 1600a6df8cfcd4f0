import { findNewPin, type GrantedLane, offers, runsOnce, type TaskRequirements } from '@reeve/tasks';
import type { HandlerDeclarations } from '../backlog/handler-declarations.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import type { Gates } from '../gates/gates.ts';
import type { WorkerLoad } from './worker-load.ts';
import type { WorkerLoads } from './worker-loads.ts';

/** The shortest time between two extensions of a grant. Each change costs every submitter a read. */
const GRANT_RENEWAL_MS = 1_000;
/** A lane is granted once it has had this many new tasks between two renewals. */
const LANE_TASKS_MIN = 10;
/** It stays for this long after that. */
const LANE_KEPT_MS = 10_000;
/** Every pass of the scheduler checks all granted workers. */
const LANES_MAX = 16;
const LANE_WORKERS_MAX = 16;
/** Submitters do not know the loads, so only workers whose loads hardly differ are granted. */
const WORKER_TASKS_MAX = 8;

interface SlotGrantsOptions {
  readonly awake: ReadonlySet<ReadyQueue>;
  readonly workers: WorkerLoads;
  readonly gates: Gates;
  readonly declarations: HandlerDeclarations;
}

interface Lane extends GrantedLane {
  readonly requirements: TaskRequirements;
  readonly keptUntil: number;
}

const NONE: readonly never[] = [];

/**
 * Decides which tasks their submitters may assign, and to which workers (ADR 109). A lane has no gate and no defaults. Each of
 * its workers has spare slots after a complete plan, so no waiting task could have used them.
 */
export class SlotGrants {
  readonly #options: SlotGrantsOptions;
  /** The new tasks since the last renewal. */
  readonly #demand = new Map<TaskRequirements, number>();
  #lanes: readonly Lane[] = NONE;
  #renewedAt = Number.NEGATIVE_INFINITY;

  constructor(options: SlotGrantsOptions) {
    this.#options = options;
  }

  /** Counts a task that was submitted in this term. */
  countArrival(requirements: TaskRequirements): void {
    this.#demand.set(requirements, (this.#demand.get(requirements) ?? 0) + 1);
  }

  /** Counts a task that has used the grant. */
  countGranted({ queue, handler }: TaskRequirements): void {
    const lane = this.#lanes.find((one) => one.queue === queue && one.handler === handler);
    if (lane !== undefined) this.countArrival(lane.requirements);
  }

  /**
   * Call it after a plan. Returns the lanes, which are the same array until they change. What is no longer safe goes at once,
   * and new lanes and workers come once per renewal.
   *
   * @param hasUnread whether the primary lacks records of waiting tasks or of workers
   */
  update(now: number, hasUnread: () => boolean): readonly GrantedLane[] {
    if (now - this.#renewedAt >= GRANT_RENEWAL_MS) {
      this.#renewedAt = now;
      const lanes = hasUnread() ? this.#lanes : this.#renew(now);
      this.#demand.clear();
      this.#lanes = lanes;
    }
    if (!this.#lanes.every((lane) => this.#listSafeWorkers(lane).length === lane.workerIds.length)) {
      const lanes = this.#lanes.map((lane) => ({ ...lane, workerIds: this.#listSafeWorkers(lane) }));
      this.#lanes = lanes.filter(({ workerIds }) => workerIds.length > 0);
    }
    return this.#lanes;
  }

  #renew(now: number): readonly Lane[] {
    const toKey = ({ queue, handler }: TaskRequirements) => `${queue} ${handler}`;
    const lanes = new Map(
      this.#lanes.filter(({ keptUntil }) => now < keptUntil).map((lane) => [toKey(lane.requirements), lane]),
    );
    for (const [requirements, count] of this.#demand) {
      const { queue, handler } = requirements;
      const known = lanes.get(toKey(requirements));
      if (count < LANE_TASKS_MIN || handler === undefined || !this.#isOpen(requirements)) continue;
      if (known === undefined && lanes.size === LANES_MAX) continue;
      const lane = { queue, handler, requirements, keptUntil: now + LANE_KEPT_MS, workerIds: known?.workerIds ?? NONE };
      const workerIds = this.#addWorkers(lane);
      if (workerIds.length > 0) lanes.set(toKey(requirements), { ...lane, workerIds });
    }
    return lanes.size === 0 ? NONE : [...lanes.values()];
  }

  /** Takes O(workers). */
  #addWorkers(lane: Lane): readonly string[] {
    const workerIds = new Set(this.#listSafeWorkers(lane));
    for (const load of this.#options.workers.all()) {
      if (workerIds.size === LANE_WORKERS_MAX) break;
      if (canSpare(load, lane.requirements)) workerIds.add(load.worker.workerId);
    }
    return [...workerIds];
  }

  #listSafeWorkers({ requirements, workerIds }: Lane): readonly string[] {
    const { workers } = this.#options;
    if (!this.#isOpen(requirements)) return NONE;
    return workerIds.filter((workerId) => canSpare(workers.get(workerId), requirements));
  }

  #isOpen(requirements: TaskRequirements): boolean {
    const { awake, gates, declarations } = this.#options;
    if (!isPlain(requirements) || gates.appliesTo(requirements)) return false;
    for (const readyQueue of awake) if (readyQueue.ready > 0) return false;
    return declarations.find(requirements.queue, requirements.handler as string) === undefined;
  }
}

/** Whether they demand nothing but a queue and a handler. */
function isPlain({ queue: _, handler, repeat, prefetch, ...others }: TaskRequirements): boolean {
  return handler !== undefined && repeat === 'repeatable' && prefetch === 'allowed' && Object.keys(others).length === 0;
}

/** Whether a worker is nearly idle, and would run such a task with an ordinary first assignment. */
function canSpare(load: WorkerLoad | undefined, requirements: TaskRequirements): boolean {
  if (load === undefined) return false;
  const { record, tasks } = load;
  if (tasks > WORKER_TASKS_MAX || load.room('never') < Math.max(2, record.slots / 2)) return false;
  // Only a local worker runs workflows. An HTTP worker has no session between its polls that could hand a task back.
  if (record.workflows !== 'run' || record.stalledHandlers !== undefined) return false;
  return (
    offers(record, requirements) && !runsOnce(record, requirements) && findNewPin(record, requirements) === undefined
  );
}
