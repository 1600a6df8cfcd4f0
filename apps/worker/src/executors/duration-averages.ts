import type { Work } from '@reeve/tasks';

/** Weight of the newest sample. */
const WEIGHT = 0.2;
const SAMPLES_MIN = 4;
/** The fixed cost of an attempt in addition to its handler. */
const OVERHEAD_MS = 0.03;

/** Exponential moving averages of attempt durations, by handler. */
export class DurationAverages {
  readonly #averages = new Map<string, { ms: number; samples: number }>();

  record(work: Work, ms: number): void {
    if (work.kind !== 'handler') return;
    const average = this.#averages.get(work.handler);
    if (average === undefined) this.#averages.set(work.handler, { ms, samples: 1 });
    else {
      average.ms += WEIGHT * (ms - average.ms);
      average.samples += 1;
    }
  }

  /** Infinite until there are enough samples. */
  expectedMs(work: Work): number {
    const average = work.kind === 'handler' ? this.#averages.get(work.handler) : undefined;
    if (average === undefined || average.samples < SAMPLES_MIN) return Number.POSITIVE_INFINITY;
    return average.ms + OVERHEAD_MS;
  }
}
