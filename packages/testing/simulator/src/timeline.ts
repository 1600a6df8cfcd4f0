import { invariant } from '@reeve/base';

interface TimelineEvent {
  readonly atMs: number;
  readonly sequence: number;
  readonly run: () => void;
}

/** Virtual time: a queue of events, ordered by time and then by the order in which they were scheduled. */
export class Timeline {
  #nowMs = 0;
  #sequence = 0;
  readonly #heap: TimelineEvent[] = [];

  /** Milliseconds since the start of the run. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** The number of events scheduled so far. */
  get sequence(): number {
    return this.#sequence;
  }

  /** Schedules an event. */
  after(delayMs: number, run: () => void): void {
    invariant(delayMs >= 0, 'a delay must not be negative');
    this.#sequence += 1;
    this.#push({ atMs: this.#nowMs + delayMs, sequence: this.#sequence, run });
  }

  /** Runs the next event that is due by `untilMs`. If there is none, advances to that time and returns false. */
  next(untilMs: number): boolean {
    const first = this.#heap[0];
    if (first === undefined || first.atMs > untilMs) {
      this.#nowMs = Math.max(this.#nowMs, untilMs);
      return false;
    }
    this.#pop();
    this.#nowMs = first.atMs;
    first.run();
    return true;
  }

  #push(event: TimelineEvent): void {
    const heap = this.#heap;
    let at = heap.length;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      const above = heap[parent] as TimelineEvent;
      if (!isBefore(event, above)) break;
      heap[at] = above;
      at = parent;
    }
    heap[at] = event;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop() as TimelineEvent;
    if (heap.length === 0) return;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      const right = child + 1;
      if (right < heap.length && isBefore(heap[right] as TimelineEvent, heap[child] as TimelineEvent)) child = right;
      if (!isBefore(heap[child] as TimelineEvent, last)) break;
      heap[at] = heap[child] as TimelineEvent;
      at = child;
    }
    heap[at] = last;
  }
}

function isBefore(a: TimelineEvent, b: TimelineEvent): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.sequence < b.sequence);
}
