import { Counter, collectDefaultMetrics, Gauge, Registry } from '@prometheus-io/client';
import { toExpirySample } from '@reeve/base/certificates';
import type { CoordinatorReport, MonitorValue } from '@reeve/server';
import { exportJavaNames } from './jvm-metrics.ts';
import { PrecomputedSummary } from './precomputed-summary.ts';

type Metric<K extends MonitorValue['kind']> = Extract<MonitorValue, { kind: K }>;

/** Text values exported as labels. Per-learner values change constantly, so only `mntr` reports them. */
const infoLabels: string[] = ['version', 'server_state', 'peer_state'];

/** Renders a coordinator's metrics in the Prometheus text format. */
export class Metrics {
  readonly #report: () => CoordinatorReport;
  readonly #registry = new Registry();
  /** The values of the current scrape, by name. */
  readonly #values = new Map<string, MonitorValue>();

  /** @param ofProcess whether to include process metrics, such as memory and event loop lag */
  constructor(report: () => CoordinatorReport, ofProcess: 'exported' | 'left_out') {
    this.#report = report;
    this.#info();
    new Gauge({
      name: 'reeve_coordinator_certificate_expiry_seconds',
      help: 'Seconds until the first certificate of a key store or trust store in use expires. `state` is valid or expiring. Not in `mntr`',
      labelNames: ['source', 'state'],
      registers: [this.#registry],
      collect() {
        this.reset();
        for (const expiry of report().certificates) this.set(...toExpirySample(expiry, Date.now()));
      },
    });
    if (ofProcess === 'exported') {
      collectDefaultMetrics({ register: this.#registry });
      exportJavaNames(this.#registry);
    }
  }

  get contentType(): string {
    return this.#registry.contentType;
  }

  /** Collects and renders all metrics. */
  async text(): Promise<string> {
    const metrics = await this.#report().monitor();
    this.#values.clear();
    for (const metric of metrics) {
      if (this.#registry.getSingleMetric(metric.name) === undefined) this.#register(metric);
      this.#values.set(metric.name, metric);
    }
    return this.#registry.metrics();
  }

  #register(metric: MonitorValue): void {
    const { name, help } = metric;
    const about = { name, help, registers: [this.#registry] };
    const value = () => (this.#values.get(name) as Extract<MonitorValue, { value: number }> | undefined)?.value;
    if (metric.kind === 'gauge') {
      new Gauge({
        ...about,
        collect() {
          const now = value();
          // Drop leader-only gauges when this member stops leading.
          if (now === undefined) this.remove();
          else this.set(now);
        },
      });
    } else if (metric.kind === 'counter') {
      new Counter({
        ...about,
        collect() {
          this.reset();
          this.inc(value() ?? 0);
        },
      });
    } else if (metric.kind === 'summary') {
      new PrecomputedSummary(about, async () => {
        const { quantiles, sum, count } = this.#values.get(name) as Metric<'summary'>;
        return [
          ...quantiles.map(({ share, value }) => ({ labels: { quantile: share }, value })),
          { metricName: `${name}_sum`, labels: {}, value: sum },
          { metricName: `${name}_count`, labels: {}, value: count },
        ];
      });
    }
  }

  /** Exports the text values as the labels of an info metric. */
  #info(): void {
    const texts = () =>
      [...this.#values.values()].filter(
        (metric): metric is Metric<'text'> => metric.kind === 'text' && infoLabels.includes(metric.name),
      );
    new Gauge({
      name: 'reeve_coordinator_info',
      help: 'Always 1. The labels give the version, server_state and peer_state',
      labelNames: infoLabels,
      registers: [this.#registry],
      collect() {
        this.reset();
        this.set(Object.fromEntries(texts().map(({ name, value }) => [name, value])), 1);
      },
    });
  }
}
