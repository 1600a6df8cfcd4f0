import type { TaskRequirements, WorkerRecord } from '@reeve/tasks';
import type { WorkerView } from '../cluster/worker-view.ts';
import { PrefetchEstimate, type PrefetchLimits } from './prefetch.ts';

// From this prefetch size on, refill in chunks. Refilling per finished task would cost one write each.
const CHUNKED_REFILL_MIN = 32;

/** Number of slotless tasks assigned to a worker with full slots, until it reports more slots. */
const WITHOUT_SLOT_MAX = 100;

/** The state that all loads of a term share. */
export class LoadTracker {
  /** Number of assignments so far. */
  given = 0;
  /** Number of workers that can take another task. */
  withRoom = 0;
  /** The current plan. Its identity shows whether a load has been refreshed for it. */
  plan: { readonly now: number; readonly limits: PrefetchLimits } = { now: 0, limits: { horizonMs: 0, tasksMax: 0 } };
  changed: WorkerLoad[] = [];

  /** Returns the loads that have changed since the last plan. */
  beginPlan(now: number, limits: PrefetchLimits): readonly WorkerLoad[] {
    const { changed } = this;
    this.plan = { now, limits };
    this.changed = [];
    return changed;
  }
}

/** A live worker and its load, as known to the primary. */
export class WorkerLoad {
  readonly worker: WorkerView;
  record: WorkerRecord;
  /** Tasks whose assignment write is in flight, and which are not yet in `worker.tasks`. */
  reserved = 0;
  /** Those of its assigned and reserved tasks that share the slot of another. Maintained by `RunningBundle`. */
  passengers = 0;
  /** The sequence number of its last assignment. Ties go to the worker that has waited longest. */
  lastGiven = 0;
  /** Number of attempts finished since this primary first saw it. */
  ended = 0;
  /** The value of `ended` when the rate was last updated. */
  #seen = 0;
  /** Number of tasks that may be queued beyond its slots, as of the last plan. */
  prefetch = 0;
  readonly #estimate = new PrefetchEstimate();
  /** Its place in each of its groups. Maintained by `WorkerGroup`. */
  ranks: { readonly group: object; reorder(): void }[] = [];
  readonly #tracker: LoadTracker;
  #refreshedFor: LoadTracker['plan'] | undefined = undefined;
  #isChanged = false;
  #hasRoom = false;

  constructor(worker: WorkerView, record: WorkerRecord, tracker: LoadTracker) {
    this.worker = worker;
    this.record = record;
    this.#tracker = tracker;
  }

  /** Whether it has been refreshed for the current plan. */
  get isCurrent(): boolean {
    return this.#refreshedFor === this.#tracker.plan;
  }

  /** Number of assigned and reserved tasks, in which a bundle counts once. */
  get tasks(): number {
    return this.worker.tasks.size + this.reserved - this.passengers;
  }

  /** The load that placement compares. */
  get tasksPerSlot(): number {
    return this.tasks / this.record.slots;
  }

  /** Reserves capacity for one task. */
  reserve(): void {
    this.reserved += 1;
    this.#tracker.given += 1;
    this.lastGiven = this.#tracker.given;
    if (this.tasks >= this.record.slots) this.#estimate.markFull(this.#tracker.plan.now);
    this.#reorder();
  }

  unreserve(): void {
    this.reserved -= 1;
    this.markChanged();
  }

  /** Counts an attempt that has ended. */
  countEnded(): void {
    this.ended += 1;
    this.markChanged();
  }

  /** Has the next plan refresh it, and wake the ready queues that wait for it. */
  markChanged(): void {
    if (!this.#isChanged) this.#tracker.changed.push(this);
    this.#isChanged = true;
  }

  /** Brings its prefetch and its ranks up to date for the current plan. */
  refresh(): void {
    const { plan } = this.#tracker;
    this.#refreshedFor = plan;
    this.#isChanged = false;
    this.updatePrefetch(plan.now, plan.limits);
    this.#reorder();
  }

  /** Queues no more tasks beyond its slots during the current plan. */
  stopPrefetch(): void {
    this.prefetch = 0;
    this.#refreshedFor = this.#tracker.plan;
    this.#reorder();
    this.markChanged();
  }

  #reorder(): void {
    for (const rank of this.ranks) rank.reorder();
    const hasRoom = this.ranks.length > 0 && this.room('allowed') > 0;
    if (hasRoom !== this.#hasRoom) this.#tracker.withRoom += hasRoom ? 1 : -1;
    this.#hasRoom = hasRoom;
  }

  /** Sets `prefetch` to the number of tasks it finishes within the horizon, at its recent rate. */
  updatePrefetch(now: number, limits: PrefetchLimits): void {
    this.#estimate.addEnded(now, this.ended - this.#seen);
    this.#seen = this.ended;
    const ahead = this.#estimate.count(now, this.record.slots, limits);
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
