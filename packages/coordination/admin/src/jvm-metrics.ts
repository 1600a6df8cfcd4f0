import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import { Gauge, type Registry, Summary } from '@prometheus-io/client';

/** The Prometheus client's default metric for garbage collection time. */
const COLLECTIONS = 'nodejs_gc_duration_seconds';

/**
 * Exports heap and garbage collection metrics under the JVM names that ZooKeeper dashboards and alerts use. The default
 * metrics must already be registered.
 */
export function exportJavaNames(registry: Registry): void {
  const inHeap = (read: () => number) => () => new Map([['heap', read()]]);
  const gauges = {
    jvm_memory_bytes_used: {
      help: 'Used heap memory in bytes (area is always heap)',
      label: 'area',
      read: inHeap(() => getHeapStatistics().used_heap_size),
    },
    jvm_memory_bytes_committed: {
      help: 'Allocated heap memory in bytes (area is always heap)',
      label: 'area',
      read: inHeap(() => getHeapStatistics().total_heap_size),
    },
    jvm_memory_bytes_max: {
      help: 'Heap size limit in bytes (area is always heap)',
      label: 'area',
      read: inHeap(() => getHeapStatistics().heap_size_limit),
    },
    jvm_memory_pool_bytes_used: {
      help: 'Used heap memory in bytes, by V8 heap space (pool)',
      label: 'pool',
      read: () => new Map(getHeapSpaceStatistics().map((space) => [space.space_name, space.space_used_size])),
    },
  };
  for (const [name, { help, label, read }] of Object.entries(gauges)) {
    new Gauge({
      name,
      help,
      labelNames: [label],
      registers: [registry],
      collect() {
        for (const [of, value] of read()) this.set({ [label]: of }, value);
      },
    });
  }
  new Collections(registry);
}

/** Re-exports the Prometheus client's garbage collection count and time. */
class Collections extends Summary<'gc'> {
  readonly #registry: Registry;

  constructor(registry: Registry) {
    super({
      name: 'jvm_gc_collection_seconds',
      help: 'Garbage collection time in seconds, by kind of collection (gc)',
      labelNames: ['gc'],
      registers: [registry],
    });
    this.#registry = registry;
  }

  override async get(): ReturnType<Summary<'gc'>['get']> {
    const counted = await this.#registry.getSingleMetric(COLLECTIONS)?.get();
    const values = (counted?.values ?? []).flatMap((one) => {
      const { metricName = '', labels, value } = one as typeof one & { readonly metricName?: string };
      const what = /_(?:sum|count)$/.exec(metricName)?.[0];
      return what === undefined
        ? []
        : [{ metricName: `jvm_gc_collection_seconds${what}`, labels: { gc: labels.kind }, value }];
    });
    const about = {
      name: 'jvm_gc_collection_seconds',
      help: 'Garbage collection time in seconds, by kind of collection (gc)',
      type: 'summary',
      aggregator: 'sum',
    };
    return { ...about, values } as unknown as ReturnType<Summary<'gc'>['get']>;
  }
}
