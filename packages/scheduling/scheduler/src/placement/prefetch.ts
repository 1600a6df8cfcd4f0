import { RateMeter } from './rate-meter.ts';

/** Limits on prefetching: assigning tasks to a worker beyond its slots. */
export interface PrefetchLimits {
  /** Milliseconds of work that may be queued at the worker. */
  readonly horizonMs: number;
  /** Maximum number of tasks queued at the worker. */
  readonly tasksMax: number;
}

/** A large task is prefetched only if the worker's queue, filled with tasks of that size, stays within this limit. */
const PREFETCH_BYTES_MAX = 16 * 1024 * 1024;

/** Whether a task of this size may be prefetched, given the number of tasks that wait for a slot. */
export function fitsPrefetch(bytes: number, queued: number): boolean {
  return (queued + 1) * bytes <= PREFETCH_BYTES_MAX;
}

/** No prefetching if a worker's tasks average longer than this, because they would delay one another. */
const SHORT_TASK_MS = 200;
/** After this time, the rate of the last second describes a run. */
const RAMP_MS = 1_000;
/** Fewer attempts say too little about their length. */
const RAMP_SAMPLE_MIN = 20;
/** Each finished attempt of a new run justifies this many prefetched tasks, as in TCP's slow start. */
const RAMP_GROWTH = 4;

/** Estimates how many tasks a worker finishes within the prefetch horizon. */
export class PrefetchEstimate {
  readonly #meter = new RateMeter();
  /** When its slots filled after a pause, and when they last did. */
  #runSince = Number.NEGATIVE_INFINITY;
  #fullAt = Number.NEGATIVE_INFINITY;
  #endedInRun = 0;

  addEnded(now: number, count: number): void {
    this.#meter.add(now, count);
    this.#endedInRun += count;
  }

  /** Records that all its slots are taken. */
  markFull(now: number): void {
    if (now - this.#fullAt > RAMP_MS) {
      this.#runSince = now;
      this.#endedInRun = 0;
    }
    this.#fullAt = now;
  }

  count(now: number, slots: number, { horizonMs, tasksMax }: PrefetchLimits): number {
    const isShort = this.#meter.perSecond(now) * SHORT_TASK_MS >= slots * 1000;
    const steady = isShort ? (this.#meter.recentPerSecond(now) * horizonMs) / 1000 : 0;
    return Math.min(tasksMax, Math.floor(Math.max(steady, this.#countAtStart(now, slots, horizonMs))));
  }

  /**
   * Estimates the prefetch count from the length of the first tasks of a burst. Otherwise a worker with many slots
   * would idle until its rate is measured.
   */
  #countAtStart(now: number, slots: number, horizonMs: number): number {
    const elapsedMs = now - this.#runSince;
    if (elapsedMs <= 0 || elapsedMs > RAMP_MS || this.#endedInRun < RAMP_SAMPLE_MIN) return 0;
    const taskMs = (slots * elapsedMs) / this.#endedInRun;
    return taskMs >= SHORT_TASK_MS ? 0 : Math.min((slots * horizonMs) / taskMs, RAMP_GROWTH * this.#endedInRun);
  }
}
