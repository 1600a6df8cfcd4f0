/** The longest that a new task is held back. */
export const LINGER_MS = 3;
/** This many new tasks are worth a write of their own. */
export const LINGER_TASKS_MAX = 16;

/** The scheduler's counts that a linger depends on. */
export interface LingerCounts {
  /** Tasks whose records are not read yet, which includes all new ones. */
  readonly unread: number;
  /** Ready tasks that some worker is eligible for. */
  readonly served: number;
  readonly finished: number;
}

/**
 * Groups a stream of single submits into shared assignment writes, like Nagle's algorithm in TCP. After an assignment,
 * new tasks stay unread until a task finishes, for a few milliseconds at most. A lone task never waits, and neither
 * does one that is submitted in response to a result.
 */
export class SubmitLinger {
  readonly #source: { readonly counts: LingerCounts };
  #startedAt: number | undefined;
  #finishedAtStart = 0;

  constructor(source: { readonly counts: LingerCounts }) {
    this.#source = source;
  }

  /** Starts a linger, unless one is running. */
  assigned(now: number): void {
    if (this.#startedAt !== undefined) return;
    this.#startedAt = now;
    this.#finishedAtStart = this.#source.counts.finished;
  }

  /** Returns the latest time until which new tasks wait, or undefined if none has to wait. */
  findEnd(now: number): number | undefined {
    if (this.#startedAt === undefined) return undefined;
    const { unread, served, finished } = this.#source.counts;
    const end = this.#startedAt + LINGER_MS;
    // A new task may outrank the ready ones, so it must not wait while they compete for slots.
    if (now < end && served === 0 && unread < LINGER_TASKS_MAX && finished === this.#finishedAtStart) {
      return unread > 0 ? end : undefined;
    }
    this.#startedAt = undefined;
    return undefined;
  }
}
