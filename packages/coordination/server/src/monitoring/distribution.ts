/** The number of recent values used for quantiles. */
const RECENT_MAX = 1024;

/** Tracks the count, sum and range of measurements, and quantiles of the most recent ones. */
export class Distribution {
  count = 0;
  sum = 0;
  min = 0;
  max = 0;
  readonly #recent = new Float64Array(RECENT_MAX);

  get average(): number {
    return this.count === 0 ? 0 : this.sum / this.count;
  }

  note(value: number): void {
    this.#recent[this.count % RECENT_MAX] = value;
    if (this.count === 0 || value < this.min) this.min = value;
    if (value > this.max) this.max = value;
    this.count += 1;
    this.sum += value;
  }

  /** Returns the given quantiles (0 to 1) of the recent values, or zeros if there are none. */
  quantiles(shares: readonly number[]): number[] {
    const sorted = this.#recent.slice(0, Math.min(this.count, RECENT_MAX)).sort();
    return shares.map((share) => sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)] ?? 0);
  }

  reset(): void {
    this.count = 0;
    this.sum = 0;
    this.min = 0;
    this.max = 0;
  }
}
