import type { TaskRequirements, WorkerRecord } from '@reeve/tasks';
import type { WorkerView } from '../cluster/worker-view.ts';
import { RateMeter } from './rate-meter.ts';

/** How far tasks may be given to a worker ahead of its slots. */
export interface PrefetchLimits {
  /** The work of how many milliseconds may wait at the worker. */
  readonly horizonMs: number;
  /** The most tasks that wait there. */
  readonly tasksMax: number;
}

// A worker whose tasks take longer than this on average gets none ahead: they would wait for one another.
const SHORT_TASK_MS = 200;

// So many tasks ahead are given in portions: to give one for each that ends would cost a write for each.
const PORTIONED_MIN = 32;

/** So many tasks that need no slot are given to a worker whose slots are full, until it says that it has more. */
const WITHOUT_SLOT_MAX = 100;

/** How many tasks were given so far, to all workers. */
export type GivingOrder = { given: number };

/** A living worker, and how busy it is as far as the primary knows. */
export class WorkerLoad {
  readonly worker: WorkerView;
  record: WorkerRecord;
  /** Planned for it, the write under way: not yet among the worker's tasks. */
  reserved = 0;
  /** When it was last given a task, counted in tasks given: among equals, who has waited longest is next. */
  lastGiven = 0;
  /** Attempts that have ended, since this primary met it. */
  ended = 0;
  /** How many had ended when the rate was last looked at. */
  #seen = 0;
  /** How many tasks may wait at it beyond its slots; as of the last plan. */
  prefetch = 0;
  readonly #meter = new RateMeter();
  readonly #order: GivingOrder;

  constructor(worker: WorkerView, record: WorkerRecord, order: GivingOrder) {
    this.worker = worker;
    this.record = record;
    this.#order = order;
  }

  /** How many tasks it has, or is about to have. */
  get tasks(): number {
    return this.worker.tasks.size + this.reserved;
  }

  /** What fairness compares. */
  get tasksPerSlot(): number {
    return this.tasks / this.record.slots;
  }

  /** One more task is on its way to it. */
  reserve(): void {
    this.reserved += 1;
    this.#order.given += 1;
    this.lastGiven = this.#order.given;
  }

  /** Updates `prefetch`: the tasks that it finishes within the horizon, at the rate of the last second. */
  look(now: number, limits: PrefetchLimits): void {
    this.#meter.add(now, this.ended - this.#seen);
    this.#seen = this.ended;
    const rate = this.#meter.perSecond(now);
    const isShort = rate * SHORT_TASK_MS >= this.record.slots * 1000;
    const ahead = isShort ? Math.min(limits.tasksMax, Math.floor((rate * limits.horizonMs) / 1000)) : 0;
    const hasPortion = ahead >= PORTIONED_MIN && this.tasks > this.record.slots + ahead / 2;
    this.prefetch = hasPortion ? 0 : ahead;
  }

  /** How many tasks of a ready queue it may be given now. */
  room(prefetch: TaskRequirements['prefetch']): number {
    if (this.record.phase === 'draining') return 0;
    const ahead = prefetch === 'never' ? 0 : Math.max(this.prefetch, prefetch === 'no_slot' ? WITHOUT_SLOT_MAX : 0);
    return Math.max(0, this.record.slots + ahead - this.tasks);
  }
}
