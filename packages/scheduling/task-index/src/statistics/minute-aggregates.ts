import { type Aggregate, type AggregateKey, createTotals, type FinishedRun } from './aggregate.ts';
import { type Histogram, recordDuration } from './histogram.ts';

const MINUTE_MS = 60_000;
/** Bounds both memory, to about 16 MB, and the time of a query. Counted in numbers stored. */
const SIZE_MAX = 2_000_000;
/** The size of an aggregate without its histogram buckets, including object overhead. */
const AGGREGATE_SIZE = 60;
/** Further queues and handlers of one minute are counted together. */
const KEYS_MAX = 2_000;
const OTHERS: AggregateKey = { queue: '(others)', handler: '(others)' };

/** Aggregates task events by minute, queue and handler. When it is full, it drops the oldest minutes. */
export class MinuteAggregates {
  /** The start of the first minute after those that were dropped, or 0. */
  completeSince = 0;
  readonly #minutes = new Map<number, Map<string, Aggregate>>();
  readonly #sizeMax: number;
  #size = 0;

  constructor({ sizeMax = SIZE_MAX }: { readonly sizeMax?: number } = {}) {
    this.#sizeMax = sizeMax;
  }

  addSubmitted(key: AggregateKey, at: number): void {
    this.#ensure(key, at).submitted += 1;
    this.#trim();
  }

  /** Counts each event of a run in the minute in which it happened. */
  addFinished(key: AggregateKey, run: FinishedRun): void {
    const { outcome, attempts, dueAt, firstStartedAt, startedAt, finishedAt } = run;
    // A run that started at an unknown time adds nothing to the backlog or the wait times.
    const dequeuedAt = firstStartedAt ?? (attempts === 0 ? finishedAt : Math.min(dueAt, finishedAt));
    // A delayed task can be cancelled before it is due, and clocks can differ.
    const queuedAt = Math.min(dueAt, dequeuedAt);
    this.#ensure(key, queuedAt).due += 1;
    const start = this.#ensure(key, dequeuedAt);
    start.dequeued += 1;
    if (firstStartedAt !== undefined) this.#record(start, start.wait, firstStartedAt - queuedAt);
    const end = this.#ensure(key, finishedAt);
    end[outcome === 'succeeded' || outcome === 'cancelled' ? outcome : 'failed'] += 1;
    if (startedAt !== undefined) this.#record(end, end.run, finishedAt - startedAt);
    this.#trim();
  }

  /** Yields the aggregates of the minutes that start at or after `from`, in no particular order. */
  *since(from: number): Generator<Readonly<Aggregate>> {
    for (const [at, aggregates] of this.#minutes) if (at >= from) yield* aggregates.values();
  }

  /** For a dropped minute, returns an aggregate that is not kept. */
  #ensure({ queue, handler }: AggregateKey, time: number): Aggregate {
    const at = Math.floor(time / MINUTE_MS) * MINUTE_MS;
    const name = handler === undefined ? queue : `${queue}\n${handler}`;
    const known = this.#minutes.get(at)?.get(name);
    if (known !== undefined) return known;
    const created = { at, queue, handler, ...createTotals() };
    if (at < this.completeSince) return created;
    const aggregates = this.#minutes.get(at) ?? new Map<string, Aggregate>();
    if (aggregates.size >= KEYS_MAX && queue !== OTHERS.queue) return this.#ensure(OTHERS, time);
    this.#minutes.set(at, aggregates.set(name, created));
    this.#size += AGGREGATE_SIZE;
    return created;
  }

  #record({ at }: Aggregate, histogram: Histogram, ms: number): void {
    if (at < this.completeSince) return;
    this.#size -= histogram.counts.length;
    recordDuration(histogram, ms);
    this.#size += histogram.counts.length;
  }

  /** Frees a tenth at once, so that the minutes are rarely sorted. */
  #trim(): void {
    if (this.#size <= this.#sizeMax) return;
    for (const [at, aggregates] of [...this.#minutes].sort(([a], [b]) => a - b)) {
      if (this.#size <= 0.9 * this.#sizeMax) return;
      for (const { wait, run } of aggregates.values())
        this.#size -= AGGREGATE_SIZE + wait.counts.length + run.counts.length;
      this.#minutes.delete(at);
      this.completeSince = at + MINUTE_MS;
    }
  }
}
