import { Registry } from 'prom-client';

type Labels = Readonly<Record<string, string | number | undefined>>;

interface Sample {
  readonly labels: Labels;
  readonly sharedLabels?: Labels;
}

interface Snapshot {
  readonly values: readonly Sample[];
}

/** The methods that prom-client calls on a metric during a scrape. Its types omit `getForPromString`. */
interface Scrapable {
  get(): Promise<Snapshot>;
  getForPromString?(): Promise<Snapshot>;
}

const { getMetricsAsString } = Registry.prototype as unknown as {
  getMetricsAsString(this: Registry, metric: Scrapable): Promise<string>;
};

/**
 * A registry that repeats every `namespace` label as `reeve_namespace`. In Kubernetes, Prometheus overwrites
 * `namespace` with the namespace of the pod.
 */
export class ReeveRegistry extends Registry {
  async getMetricsAsString(metric: Scrapable): Promise<string> {
    const snapshot = await (metric.getForPromString?.() ?? metric.get());
    const values = snapshot.values.map((sample) => {
      const namespace = sample.labels.namespace ?? sample.sharedLabels?.namespace;
      return namespace === undefined ? sample : { ...sample, labels: { reeve_namespace: namespace, ...sample.labels } };
    });
    return getMetricsAsString.call(this, { get: async () => ({ ...snapshot, values }) });
  }
}
