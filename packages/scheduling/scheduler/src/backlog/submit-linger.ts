/** The longest that a new task is held back, unless it is part of a stream. */
export const LINGER_MS = 3;
/** The same for a stream of submits that does not wait for results. */
export const STREAM_LINGER_MS = 6;
/** This many new tasks are worth a write of their own. */
export const LINGER_TASKS_MAX = 16;
/** A stream fills its linger with at least this many tasks, and the last of them is at most this old. */
const STREAM = { tasksMin: 4, gapMsMax: 2 } as const;
/** The most lingers between two tests for a stream. */
const TEST_INTERVAL_MAX = 128;

/** The scheduler's counts that a linger depends on. */
export interface LingerCounts {
  /** Tasks whose records are not read yet, which includes all new ones. */
  readonly unread: number;
  /** Ready tasks that some worker is eligible for. */
  readonly served: number;
  readonly finished: number;
}

interface Linger {
  readonly startedAt: number;
  readonly finishedAtStart: number;
  /** `stream`: it lasts longer, and a finished task does not end it. */
  kind: 'empty' | 'short' | 'stream';
  tasks: number;
  lastArrivalAt: number;
}

/**
 * Groups single submits into shared assignment writes, like Nagle's algorithm in TCP. After an assignment, new tasks stay
 * unread until a task finishes, for a few milliseconds at most. A lone task never waits, and neither does one that is
 * submitted in response to a result.
 *
 * Submits that keep arriving while none is assigned do not depend on results, so they are grouped for longer. Only a
 * long linger shows that. If the submits dry up during one, the next is tried after twice as many short ones.
 */
export class SubmitLinger {
  readonly #source: { readonly counts: LingerCounts };
  #linger: Linger | undefined;
  #testInterval = 1;
  /** The short lingers before the next long one. */
  #shortLeft = 1;

  constructor(source: { readonly counts: LingerCounts }) {
    this.#source = source;
  }

  /** Starts a linger, unless one is running. */
  assigned(now: number): void {
    const finishedAtStart = this.#source.counts.finished;
    this.#linger ??= { startedAt: now, finishedAtStart, kind: 'empty', tasks: 0, lastArrivalAt: now };
  }

  /** Returns the latest time until which new tasks wait, or undefined if none has to wait. */
  findEnd(now: number): number | undefined {
    const linger = this.#linger;
    if (linger === undefined) return undefined;
    const { unread, served, finished } = this.#source.counts;
    if (unread > linger.tasks) linger.lastArrivalAt = now;
    linger.tasks = unread;
    const isRunning = now < linger.startedAt + LINGER_MS && finished === linger.finishedAtStart;
    if (linger.kind === 'empty' && unread > 0 && isRunning) linger.kind = this.#shortLeft === 0 ? 'stream' : 'short';
    const end = linger.startedAt + (linger.kind === 'stream' ? STREAM_LINGER_MS : LINGER_MS);
    // A new task may outrank the ready ones, so it must not wait while they compete for slots.
    const mayWait = served === 0 && unread < LINGER_TASKS_MAX;
    if (mayWait && (linger.kind === 'stream' ? now < end : isRunning)) return unread > 0 ? end : undefined;
    this.#linger = undefined;
    if (linger.kind === 'short') this.#shortLeft -= 1;
    else if (linger.kind === 'stream' && now >= end) this.#judge(linger, end);
    return undefined;
  }

  #judge({ tasks, lastArrivalAt }: Linger, end: number): void {
    const wasStream = tasks >= STREAM.tasksMin && lastArrivalAt >= end - STREAM.gapMsMax;
    this.#testInterval = wasStream ? 1 : Math.min(2 * this.#testInterval, TEST_INTERVAL_MAX);
    this.#shortLeft = wasStream ? 0 : this.#testInterval;
  }
}
