const CELL_MS = 100;
const CELLS = 10;
/** Fewer events say too little about a rate. */
const EXTRAPOLATED_COUNT_MIN = 100;

/** Counts events over a sliding window of one second. */
export class RateMeter {
  readonly #cells = new Array<number>(CELLS).fill(0);
  #total = 0;
  /** The index of the newest cell since the epoch. */
  #newest = 0;

  add(now: number, count: number): void {
    this.#advance(now);
    const at = this.#newest % CELLS;
    this.#cells[at] = (this.#cells[at] as number) + count;
    this.#total += count;
  }

  perSecond(now: number): number {
    this.#advance(now);
    return this.#total;
  }

  /** Like `perSecond`, but leaves out the idle time before the first event, which understates a run that has just begun. */
  recentPerSecond(now: number): number {
    const total = this.perSecond(now);
    if (total < EXTRAPOLATED_COUNT_MIN) return total;
    let cells = CELLS;
    while (this.#cells[(this.#newest + CELLS - cells + 1) % CELLS] === 0) cells -= 1;
    // The events of a single cell may be one burst.
    return cells === 1 ? total : (total * CELLS) / cells;
  }

  /** Drops counts older than a second. If the clock moves backwards, the newest cell stays. */
  #advance(now: number): void {
    const cell = Math.floor(now / CELL_MS);
    const steps = Math.min(cell - this.#newest, CELLS);
    for (let step = 0; step < steps; step += 1) {
      const at = (cell - step) % CELLS;
      this.#total -= this.#cells[at] as number;
      this.#cells[at] = 0;
    }
    if (steps > 0) this.#newest = cell;
  }
}
