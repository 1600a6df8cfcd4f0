/** The longest that a new task is held back, unless it is part of a stream. */
export const LINGER_MS = 3;
/** This many new tasks are worth a write of their own. */
export const LINGER_TASKS_MAX = 16;
/** A stream's linger lasts `lingerMs`, or until `tasksMax` wait. A stream brings at least `tasksMin`, without a longer gap. */
export const STREAM = { lingerMs: 16, tasksMin: 8, tasksMax: 500, gapMs: 8 } as const;
/** The most short lingers between two tests for a stream. */
const TEST_INTERVAL_MAX = 256;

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
 * long linger shows that. If the submits dry up during one, it ends early, and the next is tried after twice as many short ones.
 */
export class SubmitLinger {
  readonly #source: { readonly counts: LingerCounts };
  #linger: Linger | undefined;
  #isStreaming = false;
  #testInterval = 1;
  /** The short lingers before the next long one. */
  #shortLeft = 1;

  constructor(source: { readonly counts: LingerCounts }) {
    this.#source = source;
  }

  /** Whether the latest long linger has found a stream. */
  get isStream(): boolean {
    return this.#isStreaming;
  }

  /** Starts a linger, unless one is running. */
  assigned(now: number): void {
    const kind = this.#isStreaming ? 'stream' : 'empty';
    const finishedAtStart = this.#source.counts.finished;
    this.#linger ??= { startedAt: now, finishedAtStart, kind, tasks: 0, lastArrivalAt: now };
  }

  /** Ends the running linger, whatever the time. A clock that is set back would otherwise prolong it. */
  cut(): void {
    this.#linger = undefined;
  }

  /** Returns the latest time until which new tasks wait, or undefined if none has to wait. */
  findEnd(now: number): number | undefined {
    const linger = this.#linger;
    if (linger === undefined) return undefined;
    const { unread, served, finished } = this.#source.counts;
    const isRunning = now < linger.startedAt + LINGER_MS && finished === linger.finishedAtStart;
    if (linger.kind === 'empty' && unread > 0 && isRunning) linger.kind = this.#shortLeft === 0 ? 'stream' : 'short';
    const isStream = linger.kind === 'stream';
    // The first task after a pause must not wait for a stream that has long ended.
    if (unread > linger.tasks && now < findStreamEnd(linger)) linger.lastArrivalAt = now;
    linger.tasks = unread;
    const end = isStream ? findStreamEnd(linger) : linger.startedAt + LINGER_MS;
    // A new task may outrank the ready ones, so it must not wait while they compete for slots.
    const mayWait = served === 0 && unread < (isStream ? STREAM.tasksMax : LINGER_TASKS_MAX);
    if (mayWait && (isStream ? now < end : isRunning)) return unread > 0 ? end : undefined;
    this.#linger = undefined;
    if (linger.kind === 'short') this.#shortLeft -= 1;
    else if (isStream && now >= end) this.#judge(linger, end);
    return undefined;
  }

  #judge({ tasks, startedAt }: Linger, end: number): void {
    this.#isStreaming = tasks >= STREAM.tasksMin && end === startedAt + STREAM.lingerMs;
    this.#testInterval = this.#isStreaming ? 1 : Math.min(2 * this.#testInterval, TEST_INTERVAL_MAX);
    this.#shortLeft = this.#testInterval;
  }
}

function findStreamEnd({ startedAt, lastArrivalAt }: Linger): number {
  return Math.min(startedAt + STREAM.lingerMs, lastArrivalAt + STREAM.gapMs);
}
