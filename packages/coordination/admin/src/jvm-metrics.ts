import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import { Gauge, type Registry } from '@prometheus-io/client';
import { PrecomputedSummary } from './precomputed-summary.ts';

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
  exportCollections(registry);
}

/** Re-exports the Prometheus client's garbage collection count and time. */
function exportCollections(registry: Registry): void {
  const name = 'jvm_gc_collection_seconds';
  const help = 'Garbage collection time in seconds, by kind of collection (gc)';
  new PrecomputedSummary({ name, help, labelNames: ['gc'], registers: [registry] }, async () => {
    const counted = await registry.getSingleMetric(COLLECTIONS)?.get();
    return (counted?.values ?? []).flatMap((one) => {
      const { metricName = '', labels, value } = one as typeof one & { readonly metricName?: string };
      const what = /_(?:sum|count)$/.exec(metricName)?.[0];
      return what === undefined ? [] : [{ metricName: `${name}${what}`, labels: { gc: labels.kind }, value }];
    });
  });
}
