import type { TaskRequirements, WorkerRecord } from '@reeve/tasks';
import type { WorkerView } from '../cluster/worker-view.ts';
import { RateMeter } from './rate-meter.ts';

/** Limits on prefetching: assigning tasks to a worker beyond its slots. */
export interface PrefetchLimits {
  /** Milliseconds of work that may be queued at the worker. */
  readonly horizonMs: number;
  /** Maximum number of tasks queued at the worker. */
  readonly tasksMax: number;
}

// No prefetching if a worker's tasks average longer than this, because they would delay one another.
const SHORT_TASK_MS = 200;

// From this prefetch size on, refill in chunks. Refilling per finished task would cost one write each.
const CHUNKED_REFILL_MIN = 32;

/** Number of slotless tasks assigned to a worker with full slots, until it reports more slots. */
const WITHOUT_SLOT_MAX = 100;

/** The number of assignments so far, shared by all workers. */
export type AssignmentCounter = { given: number };

/** A live worker and its load, as known to the primary. */
export class WorkerLoad {
  readonly worker: WorkerView;
  record: WorkerRecord;
  /** Tasks whose assignment write is in flight, and which are not yet in `worker.tasks`. */
  reserved = 0;
  /** The sequence number of its last assignment. Ties go to the worker that has waited longest. */
  lastGiven = 0;
  /** Number of attempts finished since this primary first saw it. */
  ended = 0;
  /** The value of `ended` when the rate was last updated. */
  #seen = 0;
  /** Number of tasks that may be queued beyond its slots, as of the last plan. */
  prefetch = 0;
  readonly #meter = new RateMeter();
  readonly #order: AssignmentCounter;

  constructor(worker: WorkerView, record: WorkerRecord, order: AssignmentCounter) {
    this.worker = worker;
    this.record = record;
    this.#order = order;
  }

  /** Number of assigned and reserved tasks. */
  get tasks(): number {
    return this.worker.tasks.size + this.reserved;
  }

  /** The load that placement compares. */
  get tasksPerSlot(): number {
    return this.tasks / this.record.slots;
  }

  /** Reserves capacity for one task. */
  reserve(): void {
    this.reserved += 1;
    this.#order.given += 1;
    this.lastGiven = this.#order.given;
  }

  /** Sets `prefetch` to the number of tasks it finishes within the horizon, at its recent rate. */
  updatePrefetch(now: number, limits: PrefetchLimits): void {
    this.#meter.add(now, this.ended - this.#seen);
    this.#seen = this.ended;
    const isShort = this.#meter.perSecond(now) * SHORT_TASK_MS >= this.record.slots * 1000;
    const rate = this.#meter.recentPerSecond(now);
    const ahead = isShort ? Math.min(limits.tasksMax, Math.floor((rate * limits.horizonMs) / 1000)) : 0;
    const isAboveRefillMark = ahead >= CHUNKED_REFILL_MIN && this.tasks > this.record.slots + ahead / 2;
    this.prefetch = isAboveRefillMark ? 0 : ahead;
  }

  /** Returns how many more tasks with this prefetch mode it can take now. */
  room(prefetch: TaskRequirements['prefetch']): number {
    if (this.record.phase === 'draining') return 0;
    const ahead = prefetch === 'never' ? 0 : Math.max(this.prefetch, prefetch === 'no_slot' ? WITHOUT_SLOT_MAX : 0);
    return Math.max(0, this.record.slots + ahead - this.tasks);
  }
}
