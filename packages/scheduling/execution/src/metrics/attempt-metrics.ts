import { Counter, type Registry } from '@prometheus-io/client';
import type { AttemptReport } from '../worker/worker-options.ts';
import type { BoundedLabels } from './bounded-labels.ts';
import { finishedCounter } from './finished-counter.ts';
import { TalliedHistogram, type Tally } from './tallied-histogram.ts';

/** Tasks take from milliseconds to hours. */
const BUCKETS_SECONDS = [0.005, 0.05, 0.25, 1, 5, 30, 120, 600, 3_600];

type Counts = Map<string, number>;

/** The counts of one handler in one queue. */
interface Series {
  readonly labels: { readonly namespace: string; readonly queue: string; readonly handler: string };
  /** By error code. */
  readonly attempts: Counts;
  /** By outcome. */
  readonly finished: Counts;
  readonly seconds: Tally;
}

/** Attempt metrics by queue and handler. They are counted in plain maps and converted when scraped, which is faster. */
export class AttemptMetrics {
  readonly #labels: BoundedLabels;
  readonly #namespace: string;
  readonly #seconds: TalliedHistogram<'namespace' | 'queue' | 'handler'>;
  readonly #delay: TalliedHistogram<'namespace' | 'queue'>;
  /** By queue, then by handler. */
  readonly #series = new Map<string, Map<string, Series>>();
  readonly #delays = new Map<string, Tally>();

  constructor(registry: Registry, { labels, namespace }: { labels: BoundedLabels; namespace: string }) {
    const registers = [registry];
    const buckets = BUCKETS_SECONDS;
    this.#labels = labels;
    this.#namespace = namespace;
    const each = () => this.#each();
    finishedCounter(registry, function collect() {
      this.reset();
      for (const { labels: of, finished } of each()) {
        for (const [outcome, count] of finished) this.inc({ ...of, outcome }, count);
      }
    });
    new Counter({
      name: 'reeve_attempts_total',
      help: 'Finished attempts. `error` is the error code, such as handler_failed or timed_out, and empty for a success',
      labelNames: ['namespace', 'queue', 'handler', 'error'],
      registers,
      collect() {
        this.reset();
        for (const { labels: of, attempts } of each()) {
          for (const [error, count] of attempts) this.inc({ ...of, error }, count);
        }
      },
    });
    this.#seconds = new TalliedHistogram({
      name: 'reeve_attempt_seconds',
      help: 'Duration of attempts, in seconds',
      labelNames: ['namespace', 'queue', 'handler'],
      buckets,
      registers,
    });
    this.#delay = new TalliedHistogram({
      name: 'reeve_start_delay_seconds',
      help: 'Queue latency: seconds from when a task was due until its first attempt started',
      labelNames: ['namespace', 'queue'],
      buckets,
      registers,
    });
  }

  count({ queue, handler = '(command)', error = '', outcome, ranMs, waitedMs }: AttemptReport): void {
    const series = this.#getSeries(this.#labels.of('queue', queue), this.#labels.of('handler', handler));
    increment(series.attempts, this.#labels.of('error', error));
    if (outcome !== undefined) increment(series.finished, outcome);
    if (ranMs !== undefined) series.seconds.add(ranMs / 1_000);
    if (waitedMs !== undefined) this.#getDelay(series.labels.queue).add(waitedMs / 1_000);
  }

  *#each(): Generator<Series> {
    for (const handlers of this.#series.values()) yield* handlers.values();
  }

  #getSeries(queue: string, handler: string): Series {
    const handlers = this.#series.get(queue) ?? new Map<string, Series>();
    const known = handlers.get(handler);
    if (known !== undefined) return known;
    const labels = { namespace: this.#namespace, queue, handler };
    const series = { labels, attempts: new Map(), finished: new Map(), seconds: this.#seconds.tally(labels) };
    this.#series.set(queue, handlers.set(handler, series));
    return series;
  }

  #getDelay(queue: string): Tally {
    const known = this.#delays.get(queue);
    if (known !== undefined) return known;
    const tally = this.#delay.tally({ namespace: this.#namespace, queue });
    this.#delays.set(queue, tally);
    return tally;
  }
}

function increment(counts: Counts, name: string): void {
  counts.set(name, (counts.get(name) ?? 0) + 1);
}
