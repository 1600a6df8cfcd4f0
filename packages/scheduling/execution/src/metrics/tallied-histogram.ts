import { Histogram, type HistogramConfiguration } from '@prometheus-io/client';

type Labels<T extends string> = Partial<Record<T, string>>;
/** The properties that the Prometheus client sets on every metric. */
type Described = Readonly<Record<'name' | 'help' | 'type' | 'aggregator', string>>;

/** The bucket counts and the sum of one series. */
export class Tally {
  readonly #bounds: readonly number[];
  readonly counts: number[];
  sum = 0;

  constructor(bounds: readonly number[]) {
    this.#bounds = bounds;
    this.counts = new Array(bounds.length + 1).fill(0);
  }

  add(value: number): void {
    let at = 0;
    while (at < this.#bounds.length && value > (this.#bounds[at] as number)) at += 1;
    this.counts[at] = (this.counts[at] as number) + 1;
    this.sum += value;
  }
}

/** A histogram whose series are looked up once. A lookup for each value cost a worker a tenth of its CPU time. */
export class TalliedHistogram<T extends string> extends Histogram<T> {
  readonly #bounds: readonly number[];
  readonly #tallies: { readonly labels: Labels<T>; readonly tally: Tally }[] = [];

  constructor(configuration: HistogramConfiguration<T> & { readonly buckets: number[] }) {
    super(configuration);
    this.#bounds = configuration.buckets;
  }

  /** Creates a series. */
  tally(labels: Labels<T>): Tally {
    const tally = new Tally(this.#bounds);
    this.#tallies.push({ labels, tally });
    return tally;
  }

  /** Called by the registry and by `get`. */
  async getForPromString(): Promise<object> {
    const { name, help, type, aggregator } = this as unknown as Described;
    const values = this.#tallies.flatMap(({ labels, tally }) => {
      let count = 0;
      const buckets = tally.counts.map((within, at) => {
        count += within;
        const le = this.#bounds[at] ?? '+Inf';
        return { labels: { le }, sharedLabels: labels, value: count, metricName: `${name}_bucket` };
      });
      const sum = { labels: {}, sharedLabels: labels, value: tally.sum, metricName: `${name}_sum` };
      return [...buckets, sum, { labels: {}, sharedLabels: labels, value: count, metricName: `${name}_count` }];
    });
    return { name, help, type, aggregator, values };
  }
}
