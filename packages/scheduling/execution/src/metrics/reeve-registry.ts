import { type Metric, Registry } from '@prometheus-io/client';

type Labels = Readonly<Record<string, string | number | undefined>>;

interface Sample {
  readonly labels?: Labels;
  readonly sharedLabels?: Labels;
}

interface Snapshot {
  readonly values: readonly Sample[];
}

/** The methods that the Prometheus client calls on a metric during a scrape. Its types omit `getForPromString`. */
interface Scrapable {
  get(): Promise<Snapshot>;
  getForPromString?(): Promise<Snapshot>;
}

/**
 * A registry that repeats every `namespace` label as `reeve_namespace`. In Kubernetes, Prometheus overwrites
 * `namespace` with the namespace of the pod.
 */
export class ReeveRegistry extends Registry {
  override async getMetricsAsString<T extends string>(given: Metric<T>): Promise<string> {
    const metric = given as Scrapable;
    const snapshot = await (metric.getForPromString?.() ?? metric.get());
    const values = snapshot.values.map((sample) => {
      const namespace = sample.labels?.namespace ?? sample.sharedLabels?.namespace;
      return namespace === undefined ? sample : { ...sample, labels: { reeve_namespace: namespace, ...sample.labels } };
    });
    return super.getMetricsAsString({ get: async () => ({ ...snapshot, values }) } as unknown as Metric);
  }
}
