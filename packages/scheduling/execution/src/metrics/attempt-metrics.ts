import { Counter, type Registry } from 'prom-client';
import type { AttemptReport } from '../worker/worker-options.ts';
import type { BoundedLabels } from './bounded-labels.ts';
import { finishedCounter } from './finished-counter.ts';
import { TalliedHistogram, type Tally } from './tallied-histogram.ts';

/** Tasks take from milliseconds to hours. */
const BUCKETS_SECONDS = [0.005, 0.05, 0.25, 1, 5, 30, 120, 600, 3_600];

type Counts = Map<string, number>;

/** What is told of one handler in one queue. */
interface Series {
  readonly labels: { readonly namespace: string; readonly queue: string; readonly handler: string };
  /** By the code of what went wrong. */
  readonly attempts: Counts;
  /** By outcome. */
  readonly finished: Counts;
  readonly seconds: Tally;
}

/** What a worker tells of attempts, by queue and handler. They are counted here, and become metrics when somebody asks. */
export class AttemptMetrics {
  readonly #labels: BoundedLabels;
  readonly #namespace: string;
  readonly #seconds: TalliedHistogram<'namespace' | 'queue' | 'handler'>;
  readonly #delay: TalliedHistogram<'namespace' | 'queue'>;
  /** By queue, and there by handler. */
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
      help: 'Attempts that have ended; `error` is the code of what went wrong, and empty where nothing did',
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
      help: 'How long attempts ran',
      labelNames: ['namespace', 'queue', 'handler'],
      buckets,
      registers,
    });
    this.#delay = new TalliedHistogram({
      name: 'reeve_start_delay_seconds',
      help: 'How long after they were due tasks started',
      labelNames: ['namespace', 'queue'],
      buckets,
      registers,
    });
  }

  count({ queue, handler = '(command)', error = '', outcome, ranMs, waitedMs }: AttemptReport): void {
    const series = this.#seriesOf(this.#labels.of('queue', queue), this.#labels.of('handler', handler));
    countOne(series.attempts, this.#labels.of('error', error));
    if (outcome !== undefined) countOne(series.finished, outcome);
    if (ranMs !== undefined) series.seconds.add(ranMs / 1_000);
    if (waitedMs !== undefined) this.#delayIn(series.labels.queue).add(waitedMs / 1_000);
  }

  *#each(): Generator<Series> {
    for (const handlers of this.#series.values()) yield* handlers.values();
  }

  #seriesOf(queue: string, handler: string): Series {
    const handlers = this.#series.get(queue) ?? new Map<string, Series>();
    const known = handlers.get(handler);
    if (known !== undefined) return known;
    const labels = { namespace: this.#namespace, queue, handler };
    const series = { labels, attempts: new Map(), finished: new Map(), seconds: this.#seconds.tally(labels) };
    this.#series.set(queue, handlers.set(handler, series));
    return series;
  }

  #delayIn(queue: string): Tally {
    const known = this.#delays.get(queue);
    if (known !== undefined) return known;
    const tally = this.#delay.tally({ namespace: this.#namespace, queue });
    this.#delays.set(queue, tally);
    return tally;
  }
}

function countOne(counts: Counts, name: string): void {
  counts.set(name, (counts.get(name) ?? 0) + 1);
}
